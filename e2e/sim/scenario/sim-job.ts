// What a run knows of its jobs and objects.
import type { EventId, GroupId, IdentityId, JobId, ObjectId } from '../../../web/lib/ids.ts';
import type { JobPlan } from './plan.ts';

export interface SimJob {
  readonly number: number;
  readonly plan: JobPlan;
  /** The bytes of its input object, if any. */
  readonly source: Uint8Array | undefined;
  /** Set once the submission is complete and the tab may close. */
  id: JobId | undefined;
  /** Set with `id`. */
  origin?: { readonly tab: number; readonly identity: IdentityId; readonly home: GroupId };
  cancelAsked: boolean;
  /** By item: the event whose result the submitter has seen. It must never change. */
  readonly shown: Map<number, EventId>;
}

export interface SimObject {
  readonly segments: readonly Uint8Array[];
  readonly id: ObjectId;
  /** Other stores that acknowledged a copy. */
  readonly copies: number;
  /** Whether the uploader's own copy survives a reload. */
  readonly durable: boolean;
}
