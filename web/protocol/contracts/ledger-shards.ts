// The ledger's resources for sharded jobs (rule 13).
import * as v from 'valibot';
import { eventsPerExchangeMax, eventsPerJobMax } from '../limits.ts';
import { operation } from '../contract.ts';
import { aboutPart, clockSchema, signedEventSchema } from '../jobs/ledger-event.ts';
import {
  empty,
  amount,
  bufferIndex,
  eventIdSchema,
  groupIdSchema,
  jobIdSchema,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  rangeSchema,
  text,
} from '../schemas.ts';
import {
  deliverySchema,
  fragmentsSchema,
  gapsSchema,
  homesSchema,
  previousGroupsMax,
  shardSchema,
} from '../jobs/shard.ts';
import { groupAliasesMax } from './groups.ts';
import { reportsMax } from './shards.ts';

export const freeSpansMax = 2_048;
/** Parts in one bundle. */
export const exportedSpansMax = 3_000;

const shardStatusSchema = v.strictObject({
  shard: shardSchema,
  /** The open items that are undecided. */
  pending: fragmentsSchema,
  /** Pending items of a checked job that already have a vote. */
  voted: fragmentsSchema,
  failed: natural,
  /** The shard's ledger has reached a limit. */
  full: v.boolean(),
  unloadable: text(2_000),
  /** Time since an agent last confirmed the shard. */
  silentMs: amount,
});
export type ShardStatus = v.InferOutput<typeof shardStatusSchema>;

const rootStatusSchema = v.strictObject({
  /** Open leases. `needed` are their items that no other group has decided. */
  leases: listOf(v.strictObject({ shard: shardSchema, needed: fragmentsSchema }), eventsPerJobMax),
  /** The lowest items that are undecided and not leased, and how many identities have voted. */
  free: listOf(v.strictObject({ ...aboutPart, voted: v.boolean(), voters: natural }), freeSpansMax),
  isMarkedSharded: v.optional(v.boolean()),
  /** Whether the home computes the free items without a lease. */
  queuesDirectly: v.boolean(),
  leasedItems: natural,
  undecidedItems: natural,
  eventsLeft: natural,
  spentMs: amount,
  itemMs: v.nullable(amount),
  homes: homesSchema,
});
export type RootStatus = v.InferOutput<typeof rootStatusSchema>;

const changeFields = {
  event: eventIdSchema,
  lease: eventIdSchema,
  by: peerIdSchema,
  at: amount,
  ranges: fragmentsSchema,
};
const leaseChangeSchema = v.variant('kind', [
  v.strictObject({ kind: v.literal('leased'), ...changeFields, group: groupIdSchema }),
  v.strictObject({ kind: v.literal('revoked'), ...changeFields }),
  v.strictObject({
    kind: v.literal('delivered'),
    ...changeFields,
    group: groupIdSchema,
    round: natural,
    tookMs: amount,
    failed: fragmentsSchema,
  }),
]);
export type LeaseChange = v.InferOutput<typeof leaseChangeSchema>;

export const shardOperations = {
  /**
   * A page of lease changes, in order of arrival. Repeat from `next` until it stops advancing.
   * `now` is this tab's wall clock.
   */
  listLeaseChanges: operation(
    'history/query',
    'local',
    v.strictObject({ job: jobIdSchema, from: natural }),
    v.strictObject({ changes: v.array(leaseChangeSchema), next: natural, now: amount }),
  ),

  /** The member that coordinates a job. */
  getCoordinator: operation(
    'leaders/get',
    'local',
    v.strictObject({ job: jobIdSchema }),
    v.strictObject({ peer: peerIdSchema }),
  ),
  /** The group's agent. */
  getAgent: operation('leaders/lookup', 'local', empty, v.strictObject({ peer: peerIdSchema })),

  // The root ledger's view.
  /** If `groups` is given, the reply has only their leases, and no free items. */
  listLeases: operation(
    'leases/query',
    'local',
    v.strictObject({
      job: jobIdSchema,
      groups: v.optional(listOf(groupIdSchema, groupAliasesMax)),
    }),
    rootStatusSchema,
  ),
  /** Groups that had these items before, and may hold their checkpoints. */
  listPreviousGroups: operation(
    'leases/lookup',
    'local',
    v.strictObject({ job: jobIdSchema, ranges: fragmentsSchema }),
    v.strictObject({ groups: listOf(groupIdSchema, previousGroupsMax) }),
  ),

  /** The settings that `clock` lacks, as many as fit in a message. */
  listMissingSettings: operation(
    'settings/query',
    'local',
    v.strictObject({ job: jobIdSchema, clock: clockSchema }),
    v.strictObject({ events: listOf(signedEventSchema, eventsPerExchangeMax) }),
  ),

  // The shards that this group computes.
  listShards: operation(
    'shards/query',
    'local',
    v.strictObject({ job: jobIdSchema }),
    v.strictObject({
      shards: listOf(shardStatusSchema, reportsMax),
      homes: homesSchema,
      clock: clockSchema,
    }),
  ),
  /**
   * Opens, shrinks or closes shards. A local call is forwarded to all members, which reply with
   * those that are already `closed`.
   */
  updateShards: operation(
    'shards/update',
    'member',
    v.strictObject({
      job: jobIdSchema,
      homes: homesSchema,
      shards: listOf(shardSchema, reportsMax),
    }),
    v.strictObject({ closed: listOf(eventIdSchema, reportsMax) }),
  ),

  /**
   * The contents of a shard's next bundle: its signed events, and for each decided range the
   * objects that hold its values.
   */
  exportBundle: operation(
    'bundles/get',
    'local',
    v.strictObject({ job: jobIdSchema, lease: eventIdSchema }),
    v.strictObject({
      header: bufferIndex,
      spans: listOf(
        v.strictObject({ range: rangeSchema, results: v.array(objectIdSchema) }),
        exportedSpansMax,
      ),
    }),
  ),
  /**
   * Fetches a bundle's events and folds them. Fault: 'malformed' if they do not decide the
   * delivered ranges.
   */
  verifyBundle: operation(
    'bundles/lookup',
    'local',
    v.strictObject({ job: jobIdSchema, delivery: deliverySchema }),
    v.strictObject({ failed: gapsSchema, unsteady: v.optional(gapsSchema), tookMs: amount }),
  ),
};
