// What a store needs to know about retention (rule 12).
import type { ObjectId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { ObjectManifest } from '../../../../protocol/objects/object-manifest.ts';
import type { JobTag } from '../../../../protocol/objects/retention-record.ts';
import { retentionOf, type Retention } from '../../../../protocol/objects/retention.ts';
import type { EvictionDates, Payer } from './occupancy.ts';

/** A slice that arrives before its manifest has only some of these. */
export type ObjectOrigin = Partial<
  Pick<ObjectManifest, 'by' | 'type' | 'job' | 'expires' | 'softExpiry'>
>;

export interface RetentionPolicy extends EvictionDates {
  /** `time` defaults to that of this store's `ExpiryClock`. */
  retentionOf(origin: ObjectOrigin, id?: ObjectId, time?: number): Retention;
  /** The same, after asking other stores whether data that seems expired has been extended. */
  lookUpRetention(origin: ObjectOrigin, id: ObjectId): Promise<Retention>;
  /** Whether the job's uploads will not be completed. */
  isStopped(job: JobTag): boolean;
  /** Evicts the jobs and files that make room for `payer`. Returns whether it reached `isEnough`. */
  makeRoom(payer: Payer, isEnough: () => boolean): Promise<boolean>;
}

export const nothingReleased = (clock: Clock): RetentionPolicy => ({
  retentionOf: (origin) => retentionOf(origin, clock.wall()),
  lookUpRetention: (origin) => Promise.resolve(retentionOf(origin, clock.wall())),
  isStopped: () => false,
  evictableSince: () => undefined,
  overdueSince: () => undefined,
  makeRoom: () => Promise.resolve(false),
});
