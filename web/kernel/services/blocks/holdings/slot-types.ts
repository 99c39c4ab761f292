// Slots and holdings: the types that describe which store has which slices.
import type { IdentityId, ObjectId, PeerId, StoreId } from '../../../../lib/ids.ts';
import type { Urgency } from '../../../../protocol/contracts/blocks.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type {
  Recoding,
  signedRecodingSchema,
} from '../../../../protocol/objects/object-manifest.ts';
import type { JobTag } from '../../../../protocol/objects/retention-record.ts';
import type * as v from 'valibot';

/**
 * One store's share of an object: slice `index` of every segment, in the coding with this k. A
 * slice depends only on its segment, k and the index, so any slot can be computed from the
 * segments. For k = 1 the index is always 0.
 */
export interface Slot {
  readonly object: ObjectId;
  readonly k: number;
  readonly index: number;
}

/** A slot of an object that a member's store has announced. */
export interface Holding {
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId;
  readonly status: Member['status'];
  readonly k: number;
  readonly index: number;
}

/** The group's current holdings of an object, this store included. */
export interface HoldingsView {
  of(object: ObjectId): readonly Holding[];
}

export interface StoreSliceOptions {
  /** As in `WriteOptions`. */
  readonly transient?: boolean | undefined;
  readonly expires: number;
  readonly softExpiry?: true | undefined;
  /** Marks a cached copy, which is evicted first when space is needed. */
  readonly pinned?: boolean;
  /** The slice's manifest has not arrived yet. */
  readonly orphan?: boolean;
  /** The object that the slice belongs to, if its manifest is stored here. */
  readonly object?: ObjectId;
  /** Whose it is, if there is no manifest yet. Default: this identity's. */
  readonly job?: JobTag | undefined;
  readonly by?: IdentityId;
  /** Absent if it may fill the store. */
  readonly urgency?: Urgency | undefined;
}

export type SignedRecoding = v.InferOutput<typeof signedRecodingSchema>;
export type { Recoding };
