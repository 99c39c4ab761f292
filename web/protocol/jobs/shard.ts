// A shard is a set of a job's items that the job's home has leased to one group (rule 13).
import * as v from 'valibot';
import { isAscending } from '../../lib/collections/range-list.ts';
import { jobItemsMax } from '../limits.ts';
import {
  eventIdSchema,
  groupIdSchema,
  listOf,
  natural,
  objectIdSchema,
  positive,
  rangeSchema,
} from '../schemas.ts';

/** Ranges in one event. */
export const shardRangesMax = 512;
/** Deliveries and revocations split a lease's ranges further. */
export const shardFragmentsMax = 32_768;
/** Calls that are submitted singly take a shard each, so this is about the cores of a full group. */
export const shardsPerGroupMax = 256;
export const standbysMax = 2;
export const previousGroupsMax = 4;

const rangeList = (max: number) =>
  v.pipe(
    listOf(rangeSchema, max),
    v.check(
      (ranges) => isAscending(ranges) && (ranges.at(-1)?.[1] ?? 0) <= jobItemsMax,
      'not an ascending list of items',
    ),
  );
export const gapsSchema = rangeList(shardRangesMax);
export const shardRangesSchema = v.pipe(gapsSchema, v.minLength(1));
export const fragmentsSchema = rangeList(shardFragmentsMax);

/** The acting home, followed by its standbys in the order in which they take over. */
export const homesSchema = v.pipe(listOf(groupIdSchema, 1 + standbysMax), v.minLength(1));

/**
 * All items of a shard are in one batch of input (`part`, as in a computed event) and one round.
 */
const scopeFields = { batch: v.optional(eventIdSchema), round: natural, ranges: shardRangesSchema };

export const leaseFields = {
  ...scopeFields,
  to: groupIdSchema,
  /** The group's size at the time, so that a new coordinator can size the next shards. */
  workers: positive,
  /** Groups that may hold checkpoints of these items. */
  previous: listOf(groupIdSchema, previousGroupsMax),
};

export const shardSchema = v.strictObject({
  lease: eventIdSchema,
  ...leaseFields,
  /**
   * Items that are neither delivered nor revoked. The set only shrinks, so copies merge by
   * intersection.
   */
  open: fragmentsSchema,
});
export type Shard = v.InferOutput<typeof shardSchema>;
export type ShardScope = Pick<Shard, 'lease' | 'batch' | 'round' | 'ranges'>;

/** The claim that the signed events in `bundle` decide `ranges`. */
export const deliverySchema = v.strictObject({
  lease: eventIdSchema,
  ...scopeFields,
  bundle: objectIdSchema,
  /** The group that computed the bundle, then the one that keeps its backup. */
  groups: v.pipe(listOf(groupIdSchema, 2), v.minLength(1)),
});
export type Delivery = v.InferOutput<typeof deliverySchema>;
