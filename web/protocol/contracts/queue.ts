// Contract of the queue service: the ordered queue of parts, with holders, locks, leases and
// fencing numbers (rules 2 to 5, 7).
import * as v from 'valibot';
import { jobsMax, recordsPerJobMax } from '../limits.ts';
import { checkpointSchema, newCheckpointSchema } from '../checkpoints/checkpoint.ts';
import { contract, operation } from '../contract.ts';
import { abandonedRunSchema } from '../jobs/phases.ts';
import { recordsPerMessageMax, labelsSchema, recordSliceBytesMax } from '../jobs/queue-record.ts';
import {
  amount,
  bytes,
  empty,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  peerIdSchema,
  positive,
  rangeSchema,
  recordIdSchema,
  storeIdSchema,
  text,
} from '../schemas.ts';

const claimSchema = v.strictObject({
  record: recordIdSchema,
  job: jobIdSchema,
  range: rangeSchema,
  round: natural,
  lineage: text(80),
  /** The highest number that its holders have granted. Each holder numbers its own grants. */
  fence: natural,
  /** When the lease ends unless it is renewed, on this tab's own monotonic clock (rule 4). */
  stopAt: amount,
  /** An earlier run of these items, for the job's timeline. */
  abandoned: v.optional(abandonedRunSchema),
});
export type Claim = v.InferOutput<typeof claimSchema>;

const announcedRunSchema = v.strictObject({
  record: recordIdSchema,
  job: jobIdSchema,
  range: rangeSchema,
  round: natural,
  isPaused: v.boolean(),
});
export type AnnouncedRun = v.InferOutput<typeof announcedRunSchema>;
export const announcedRunsMax = 256;
export const announcedRunsSchema = v.strictObject({
  runs: listOf(announcedRunSchema, announcedRunsMax),
});

/** A run whose record is gone has neither a lineage nor holders. */
const recordViewSchema = v.strictObject({
  record: recordIdSchema,
  range: rangeSchema,
  round: natural,
  lineage: text(80),
  holders: listOf(storeIdSchema, 16),
  state: v.picklist(['waiting', 'claimed', 'lost']),
  owner: v.nullable(peerIdSchema),
  /** Present if the owner has announced its run. */
  run: v.optional(v.picklist(['running', 'paused'])),
});
export type RecordView = v.InferOutput<typeof recordViewSchema>;

/** A peer that this tab has caught forging a slice or a label. */
const forgerySchema = v.strictObject({
  /**
   * 'slice': a holder's slice does not belong to the record's body. 'label': a label contradicts
   * the body; its sender is named.
   */
  what: v.picklist(['slice', 'label']),
  identity: identityIdSchema,
  /** The store of the holder that forged a slice; null for a label. */
  store: v.nullable(storeIdSchema),
  /** The latest record. */
  record: recordIdSchema,
  times: positive,
});
export type Forgery = v.InferOutput<typeof forgerySchema>;
export const forgeriesMax = 64;

/** The most checkpoints in one reply. */
export const checkpointsPerReplyMax = 1_024;
const checkpoints = v.strictObject({
  checkpoints: listOf(checkpointSchema, checkpointsPerReplyMax),
});
const itemsOfJob = v.strictObject({ job: jobIdSchema, range: rangeSchema });

export const queueContract = contract({
  name: 'queue',
  operations: {
    /**
     * For the steward or the submitter: appends these ranges in order, as one new lineage.
     * Replies when a majority of the holders has them durably.
     */
    appendParts: operation(
      'records/create',
      'local',
      v.strictObject({
        job: jobIdSchema,
        round: natural,
        ranges: v.pipe(listOf(rangeSchema, 1_024), v.minLength(1)),
      }),
      v.strictObject({
        lineage: text(80),
        acknowledged: natural,
        holders: listOf(storeIdSchema, 16),
      }),
    ),
    /**
     * Announces parts to a member. A holder named in them gets its slices, and stores them
     * durably before it replies. Invalid parts are refused individually, and `why` gives the
     * reason for the first.
     */
    announceParts: operation(
      'records/insert',
      'member',
      labelsSchema,
      v.strictObject({ kept: natural, refused: natural, why: text(200) }),
    ),
    /** The records of a job, as this tab knows them. */
    listRecords: operation(
      'records/query',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ records: listOf(recordViewSchema, recordsPerJobMax) }),
    ),
    /**
     * A new member asks for the labels of unfinished jobs: the next `max` after `after`, sorted
     * by record id, without slices.
     */
    pullLabels: operation(
      'records/lookup',
      'member',
      v.strictObject({ after: v.nullable(recordIdSchema), max: positive }),
      v.strictObject({ appends: listOf(labelsSchema, recordsPerMessageMax) }),
    ),
    /** The owner is done with the record (rule 5c). Refused if the fencing number is outdated. */
    deleteRecord: operation(
      'records/delete',
      'member',
      v.strictObject({ record: recordIdSchema, fence: natural }),
      empty,
    ),

    /**
     * The first half of lock-read-delete: replies with the slice, a lease and a fencing number,
     * which are durable by then; or with the reason for a refusal.
     */
    acquireLock: operation(
      'locks/create',
      'member',
      v.strictObject({ record: recordIdSchema }),
      v.variant('granted', [
        v.strictObject({
          granted: v.literal(true),
          fence: positive,
          leaseMs: positive,
          slice: bytes(recordSliceBytesMax),
        }),
        v.strictObject({
          granted: v.literal(false),
          why: v.picklist(['leased', 'decided', 'unknown', 'ended']),
          /** How long the present lease still runs; 0 if there is none. */
          retryMs: amount,
          owner: v.nullable(peerIdSchema),
        }),
      ]),
    ),
    /** Renews leases. The reply lists those that are still held. */
    renewLocks: operation(
      'locks/update',
      'member',
      v.strictObject({
        locks: listOf(v.strictObject({ record: recordIdSchema, fence: positive }), 256),
      }),
      v.strictObject({ renewed: listOf(recordIdSchema, 256) }),
    ),
    /** Releases leases. */
    releaseLocks: operation(
      'locks/delete',
      'member',
      v.strictObject({
        locks: listOf(v.strictObject({ record: recordIdSchema, fence: positive }), 256),
      }),
      empty,
    ),

    /**
     * A claimant announces what it owns, so that others claim something else. This is only
     * advisory.
     */
    hintClaims: operation(
      'hints/update',
      'member',
      v.strictObject({
        owned: listOf(recordIdSchema, 64),
        released: listOf(recordIdSchema, 64),
        /**
         * Records that a majority of their holders no longer has, because they are done or lost.
         * They need not be claimed again.
         */
        ended: listOf(recordIdSchema, 64),
        /** Only the recipient is told of these releases, so it need not wait for its slot. */
        isSuccessor: v.optional(v.literal(true)),
      }),
      empty,
    ),

    /** All long runs of the sender, valid for one lease. This tab's own go to every member. */
    announceRuns: operation('runs/replace', 'member', announcedRunsSchema, empty),
    /** The members with a run that includes the item, and is not paused. */
    listRunners: operation(
      'runs/query',
      'local',
      v.strictObject({ job: jobIdSchema, item: natural, round: natural }),
      v.strictObject({ peers: v.array(peerIdSchema) }),
    ),

    // Where the states of unfinished items are, for jobs whose manifest has `checkpoints`.
    /**
     * Records a checkpoint of an item that this tab has claimed and whose state it has stored.
     * `kept`: enough identities have acknowledged it. 'conflict' if others were further and
     * members have dropped some of these objects: send them again.
     */
    recordCheckpoint: operation(
      'checkpoints/create',
      'local',
      newCheckpointSchema,
      v.strictObject({ kept: v.boolean() }),
    ),
    /** Durable before the reply. Refused unless the sender owns or runs the item. */
    storeCheckpoint: operation('checkpoints/insert', 'member', checkpointSchema, empty),
    /** One member's checkpoints for these items. */
    listCheckpoints: operation('checkpoints/query', 'member', itemsOfJob, checkpoints),
    /**
     * The group's checkpoints for these items, each item's furthest first. `ends`: the last one
     * of each donor's run.
     */
    findCheckpoints: operation(
      'checkpoints/lookup',
      'local',
      itemsOfJob,
      v.strictObject({ ...checkpoints.entries, ends: checkpoints.entries.checkpoints }),
    ),

    // This donor's checkpoints of states that only its own store has, one for each item.
    /** Durable before the reply. Deletes the state that it replaces. */
    setLocalCheckpoint: operation('localCheckpoints/replace', 'local', newCheckpointSchema, empty),
    listLocalCheckpoints: operation('localCheckpoints/query', 'local', itemsOfJob, checkpoints),

    // In a job checked by intervals: the chain of checkpoints that leads to this one. `getTrail` asks
    // one member, `findTrail` all.
    getTrail: operation('trails/query', 'member', checkpointSchema, checkpoints),
    findTrail: operation('trails/lookup', 'local', checkpointSchema, checkpoints),

    // This tab's own claims. The queue renews them until they are deleted.
    /**
     * Claims the next part of `jobs`, which are in order of preference; null if none was
     * available. `tried`: holders were asked for one, whatever they replied. `delaysMs`: for
     * each job, how long a newly free part is left to others.
     */
    claim: operation(
      'claims/create',
      'local',
      v.strictObject({
        jobs: listOf(jobIdSchema, jobsMax),
        delaysMs: v.optional(listOf(amount, jobsMax)),
      }),
      v.strictObject({ claim: v.nullable(claimSchema), tried: v.boolean(), waiting: natural }),
    ),
    listClaims: operation(
      'claims/query',
      'local',
      empty,
      v.strictObject({ claims: listOf(claimSchema, 1_024) }),
    ),
    /**
     * 'done' deletes the record at its holders, 'release' unlocks it. This tab does not claim it
     * again for `avoidMs`; `successor` gets a head start.
     */
    endClaim: operation(
      'claims/delete',
      'local',
      v.strictObject({
        record: recordIdSchema,
        how: v.picklist(['done', 'release']),
        avoidMs: v.optional(amount),
        successor: v.optional(peerIdSchema),
      }),
      empty,
    ),
  },
  publishes: {
    /** Claims that have lost their lease, or whose items turn out to be running already. */
    lost: v.strictObject({ records: listOf(recordIdSchema, 1_024) }),
    /** Something in an open job can be claimed now, so the scheduler need not poll. */
    changed: v.strictObject({ waiting: natural }),
    forgeries: v.strictObject({ forgeries: listOf(forgerySchema, forgeriesMax) }),
  },
});
