// Contract of the shards service, which distributes work between groups (rule 13). Each group's
// agent calls any member of a job's home, which forwards to the job's coordinator.
import * as v from 'valibot';
import { eventsPerExchangeMax } from '../limits.ts';
import { contract, operation } from '../contract.ts';
import { clockSchema, signedEventSchema } from '../jobs/ledger-event.ts';
import { signedJobSchema } from '../jobs/job-manifest.ts';
import {
  amount,
  empty,
  eventIdSchema,
  groupIdSchema,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  positive,
  rangeSchema,
  text,
} from '../schemas.ts';
import {
  deliverySchema,
  fragmentsSchema,
  gapsSchema,
  homesSchema,
  shardSchema,
  shardsPerGroupMax,
} from '../jobs/shard.ts';
import { tailSchema } from '../jobs/stragglers.ts';
import { groupAliasesMax } from './groups.ts';

export const offersMax = 32;
/** A merged group has the shards of both halves. */
export const reportsMax = 4 * shardsPerGroupMax;

const jobOfferSchema = v.strictObject({
  job: jobIdSchema,
  submitter: identityIdSchema,
  priority: v.number(),
  createdAt: amount,
  undecidedItems: natural,
  /** How long its items have waited without a result or a lease. */
  waitedMs: amount,
});
export type JobOffer = v.InferOutput<typeof jobOfferSchema>;
const offersSchema = v.strictObject({ offers: listOf(jobOfferSchema, offersMax) });

const shardReportSchema = v.strictObject({
  lease: eventIdSchema,
  /** What the group still holds. It gives up the rest of the lease. */
  open: fragmentsSchema,
  /** The undecided subset of `open`, and the subset of that which no donor has started. */
  pending: fragmentsSchema,
  unstarted: fragmentsSchema,
});
export type ShardReport = v.InferOutput<typeof shardReportSchema>;

const heartbeatSchema = v.strictObject({
  job: jobIdSchema,
  /** The caller's group, then those that were merged into it. */
  groups: v.pipe(listOf(groupIdSchema, groupAliasesMax), v.minLength(1)),
  /** Workers that are willing to run the job, and how many identities they belong to. */
  workers: natural,
  identities: natural,
  wantsMore: v.boolean(),
  shards: listOf(shardReportSchema, reportsMax),
  /** Why the group could not load the job's code; '' if it could. */
  unloadable: text(2_000),
  tail: tailSchema,
});
export type Heartbeat = v.InferOutput<typeof heartbeatSchema>;

const grantSchema = v.strictObject({
  /** All of the group's open leases. */
  shards: listOf(shardSchema, reportsMax),
  homes: homesSchema,
  itemMs: v.nullable(amount),
  /** A delivery from an unfinished shard must have this many items, to spare the root ledger. */
  deliveryItemsMin: positive,
  activeGroups: natural,
  /** Whether another group computes some of the same items, so that results are wanted at once. */
  isRacing: v.boolean(),
});
export type Grant = v.InferOutput<typeof grantSchema>;

const adoptionSchema = v.strictObject({
  ...v.pick(heartbeatSchema, ['job', 'groups']).entries,
  range: rangeSchema,
  round: natural,
});
export type Adoption = v.InferOutput<typeof adoptionSchema>;
const adoptedSchema = v.strictObject(v.pick(grantSchema, ['shards', 'homes']).entries);

export const shardsContract = contract({
  name: 'shards',
  operations: {
    /** Jobs of this group that need more workers. */
    listOffers: operation('offers/query', 'member', empty, offersSchema),

    /**
     * Renews the caller's leases and may add one. `clock` is that of the caller's copy of the
     * job, or null if it has none; the reply has the manifest and settings that it lacks. Fault:
     * 'conflict' if this group is not the job's home. If an open job has nothing for a group that
     * wants more, the reply waits until it has, or the next heartbeat is due.
     */
    sendHeartbeat: operation(
      'heartbeats/update',
      'member',
      v.strictObject({ heartbeat: heartbeatSchema, clock: v.nullable(clockSchema) }),
      v.strictObject({
        grant: grantSchema,
        manifest: v.nullable(signedJobSchema),
        settings: listOf(signedEventSchema, eventsPerExchangeMax),
      }),
    ),
    /** From a member of the home group to the coordinator. */
    forwardHeartbeat: operation('heartbeats/insert', 'member', heartbeatSchema, grantSchema),

    /**
     * Leases items that the caller is already computing to its group. Replies with that group's
     * shards that contain them: none if the run is not needed. Fault: 'conflict'.
     */
    requestAdoption: operation('leases/create', 'member', adoptionSchema, adoptedSchema),
    /** From a member of the home group to the coordinator. */
    forwardAdoption: operation('leases/insert', 'member', adoptionSchema, adoptedSchema),

    /**
     * Verifies a bundle, has a second group back it up, and records it. Faults: 'malformed' if it
     * is invalid, 'conflict'.
     */
    deliver: operation(
      'deliveries/create',
      'member',
      v.strictObject({ job: jobIdSchema, delivery: deliverySchema }),
      empty,
    ),
    /** From the member that has verified it to the coordinator. */
    forwardDelivery: operation(
      'deliveries/insert',
      'member',
      v.strictObject({
        job: jobIdSchema,
        delivery: deliverySchema,
        failed: gapsSchema,
        unsteady: v.optional(gapsSchema),
        tookMs: amount,
      }),
      empty,
    ),
  },
  publishes: {},
});
