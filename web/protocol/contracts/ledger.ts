// Contract of the ledger service: each job's signed events, replicated to every member, and the
// fold that yields the job's state (rules 1, 6, 9, 10, 12).
import * as v from 'valibot';
import type { IdentityId } from '../../lib/ids.ts';
import {
  actorsPerJobMax,
  appendsPerJobMax,
  eventsPerExchangeMax,
  exchangeBytesMax,
  jobsMax,
  knownDonorsMax,
} from '../limits.ts';
import { contract, operation } from '../contract.ts';
import {
  aboutPart,
  auditStateSchema,
  clockSchema,
  eventBodySchema,
  signedEventSchema,
  raisedCallSchema,
} from '../jobs/ledger-event.ts';
import { layerSchema, layersMax } from '../jobs/layers.ts';
import { inputBatchSchema, jobManifestSchema, signedJobSchema } from '../jobs/job-manifest.ts';
import {
  amount,
  bytes,
  empty,
  eventIdSchema,
  groupIdSchema,
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  rangeSchema,
  text,
} from '../schemas.ts';
import {
  checksPerReplyMax,
  closingCheckSchema,
  comparisonSchema,
  evidenceSchema,
  findingsSchema,
  donorRecordsMax,
  donorRecordSchema,
  votersMax,
  partVotesSchema,
} from '../jobs/votes.ts';
import { deliverySchema } from '../jobs/shard.ts';
import { retentionRecordSchema } from '../objects/retention-record.ts';
import { groupAliasesMax } from './groups.ts';
import { shardOperations } from './ledger-shards.ts';
import {
  computedPartSchema,
  contributorSchema,
  countedDeliverySchema,
  donorWorkSchema,
  milestoneSchema,
  partsPerReplyMax,
  teamContributionSchema,
  teamContributionsMax,
} from './ledger-work.ts';
import type { JobActivity } from '../jobs/activity.ts';

export * from './ledger-work.ts';

/** How many event numbers one search for forks compares. */
export const forkNumbersMax = 1_024;
/** The most batches in one reply. That is far more than a part, or a page of results, touches. */
export const batchesPerReplyMax = 512;

export const jobStates = ['queued', 'running', 'paused', 'done', 'failed', 'cancelled'] as const;

/** The state of a job in short, for lists and decisions. The rest is in `jobs get`. */
const jobSummarySchema = v.strictObject({
  id: jobIdSchema,
  manifest: jobManifestSchema,
  /**
   * 'queued' until the first item is decided, then 'running'. This follows from the events alone.
   */
  state: v.picklist(jobStates),
  /** Not validated: a tab reads only its own ledger's summaries. */
  activity: v.custom<JobActivity>(() => true),
  /** An open job counts the items that it has so far. */
  items: natural,
  /** Whether more input may be appended. */
  open: v.boolean(),
  /**
   * How many batches of input there are, and the last append (null if there is none). This one
   * changes whenever the batches do.
   */
  batches: positive,
  tail: v.nullable(eventIdSchema),
  /** Items with a result, and items that have failed permanently. */
  committed: natural,
  failed: natural,
  /** Items that the submitter has taken back, and how many it says it has computed. Absent if 0. */
  withdrawn: v.optional(positive),
  computedLocally: v.optional(positive),
  /** Results that its script has from earlier runs, besides `items`, and the last run's job. */
  reused: v.optional(positive),
  resumedFrom: v.optional(jobIdSchema),
  priority: v.number(),
  /**
   * The group responsible for completing the job: the one in the manifest, or one that has taken
   * over.
   */
  home: groupIdSchema,
  /** The job's home is another group. */
  away: v.optional(v.literal(true)),
  /**
   * This copy is not kept up to date, so its state and counts mean little. `finds lookup` completes
   * it.
   */
  partial: v.optional(v.literal(true)),
  /** The job's manifest has just arrived. Until its events follow, the job only seems queued. */
  isLoading: v.optional(v.literal(true)),
  /**
   * `active`: the job has leases, or needs them. `here` counts this group's shards, and `version`
   * changes with any lease.
   */
  sharding: v.optional(v.strictObject({ active: v.boolean(), here: natural, version: natural })),
  /** This tab has used up its share of the ledger, so it must not compute the job. */
  unwritable: v.optional(v.literal(true)),
  /** Only for a job that was submitted with `layers`. */
  layers: v.optional(listOf(layerSchema, layersMax)),
  /** Items per second over the last few parts, as they arrived here. */
  ratePerSecond: amount,
  /** A moving average of the time that donors take for an item. */
  itemMs: v.optional(amount),
  /** Results have just arrived. */
  isAdvancing: v.optional(v.literal(true)),
  /** When the last item was decided, by its donor's clock; null before that. */
  endedAt: v.nullable(amount),
  events: natural,
  /** What its submitter allows stores to drop (rule 12). */
  release: v.optional(retentionRecordSchema),
  /** It has not changed since this tab archived it. */
  archived: v.optional(v.literal(true)),
  /**
   * Donors caught returning results that disagree with all others or, in an unchecked job, cannot
   * be decoded. They get no more of its parts.
   */
  caught: v.optional(listOf(identityIdSchema, votersMax)),
  /**
   * Only for an audited job. `pending` counts the decided items that have not passed yet, and
   * `sampled` the items of all samples so far.
   */
  audit: v.optional(
    v.strictObject({ ...auditStateSchema.entries, pending: natural, sampled: natural }),
  ),
});
export type JobSummary = v.InferOutput<typeof jobSummarySchema>;

/** The jobs that meet all given conditions. */
const selectionSchema = v.strictObject({
  job: v.optional(jobIdSchema),
  submitter: v.optional(identityIdSchema),
  unfinished: v.optional(v.literal(true)),
});
export type JobSelection = v.InferOutput<typeof selectionSchema>;

/** Another group's job, of which this one has no shard. */
export const runsElsewhere = ({ away, sharding }: JobSummary): boolean =>
  away === true && (sharding?.here ?? 0) === 0;

/** Whether the group grants this donor no more parts of the job. */
export const isBarred = (donor: IdentityId, { caught, audit }: JobSummary): boolean =>
  (caught ?? audit?.excluded)?.includes(donor) === true;

const decidedSpanSchema = v.strictObject({
  range: rangeSchema,
  outcome: v.picklist(['ok', 'failed']),
  event: eventIdSchema,
  result: objectIdSchema,
  resultHash: hashSchema,
  by: identityIdSchema,
  actor: peerIdSchema,
  tookMs: amount,
  accepted: v.boolean(),
  /** The items are calls that raised. They count as failed, but their results are values. */
  raised: v.optional(raisedCallSchema),
  /**
   * The delivery that the span belongs to. The submitter accepts this event and range. With
   * `problem`, the bundle could not be read.
   */
  shard: v.optional(
    v.strictObject({
      event: eventIdSchema,
      range: rangeSchema,
      groups: deliverySchema.entries.groups,
      problem: v.optional(v.picklist(['unreachable', 'invalid'])),
    }),
  ),
  /** Only in checked jobs. */
  checked: v.optional(
    v.strictObject({
      /** Every donor returned a different result. */
      nondeterministic: v.boolean(),
      how: v.picklist(['agreed', 'alone', 'intervals', 'audited']),
      /** It rests on one donor's work, and checks of that donor are still pending. */
      provisional: v.boolean(),
      /** In a job with a tolerance, donors have agreed on this hash of the rounded values. */
      near: v.optional(hashSchema),
      /** The items that `resultHash` covers. */
      range: rangeSchema,
      /** The other donors that agree, and their result objects. */
      others: listOf(
        v.strictObject({ by: identityIdSchema, result: objectIdSchema, resultHash: hashSchema }),
        votersMax,
      ),
    }),
  ),
});
export type DecidedSpan = v.InferOutput<typeof decidedSpanSchema>;

/** An item that donors had to interrupt repeatedly, and its longest run. */
const longItemSchema = v.strictObject({ item: natural, times: positive, ranMs: amount });
export type LongItem = v.InferOutput<typeof longItemSchema>;
export const longItemsPerReplyMax = 256;

/** A donor's record in one job, in items. `overruled`: it failed at them, and another succeeded. */
const donorTallySchema = v.strictObject({
  identity: identityIdSchema,
  succeeded: natural,
  failed: natural,
  overruled: natural,
  /** The time that it has reported for all of them. */
  tookMs: amount,
});
export type DonorTally = v.InferOutput<typeof donorTallySchema>;

const clockRelations = ['equal', 'behind', 'ahead', 'concurrent'] as const;

/**
 * How this tab's vector clock for a job compares with another group's or, if `group` is its own,
 * with that of a member that has returned.
 */
const relationSchema = v.strictObject({
  group: groupIdSchema,
  job: jobIdSchema,
  relation: v.picklist(clockRelations),
  /** How many events are held here, and how many there. */
  ours: natural,
  theirs: natural,
  /** How many events came from there, and when the last one did, by the wall clock here. */
  mergedEvents: natural,
  lastMergeAt: v.nullable(amount),
  /**
   * Each time that the clocks became concurrent, and the relation that followed, by the wall clock
   * here; the latest last. Most are merged too quickly to be published as `relation`.
   */
  history: listOf(v.strictObject({ relation: v.picklist(clockRelations), since: amount }), 16),
  words: text(200),
});
export type ClockRelationOfJob = v.InferOutput<typeof relationSchema>;
export const relationsMax = 512;

/**
 * Which undecided items to return: all of the job's, the same ignoring this group's shards, those
 * that this group may run, or those that it should queue.
 */
const lookupScopes = ['job', 'root', 'runnable', 'queueable'] as const;
export type LookupScope = (typeof lookupScopes)[number];

export const foundJobsMax = 64;
/** How many dropped jobs one message may name. */
export const expiredJobsMax = 256;
/** How many children a node of the hash tree over all jobs has: one for each hex digit. */
export const nodeChildren = 16;
/**
 * How many bytes of SHA-256 are used. To find two sets of jobs with the same hash takes about 2^64
 * tries.
 */
export const hashBytesOfNode = 16;

/**
 * Events of one job, at most `eventsPerExchangeMax`. Some are as they were signed; computed ones
 * are packed (services/ledger/events/packed-events.ts).
 */
const someEvents = {
  events: listOf(signedEventSchema, eventsPerExchangeMax),
  packed: v.optional(bytes(exchangeBytesMax)),
};

const exchange = v.strictObject({
  job: jobIdSchema,
  clock: clockSchema,
  /** XOR of the ids of all events held. Equal clocks with different digests reveal a fork. */
  digest: hashSchema,
});

export const ledgerContract = contract({
  name: 'ledger',
  operations: {
    /**
     * A signed manifest, from the submitter or another member. It is stored and gossiped. Replies
     * once it is durable.
     */
    storeJob: operation(
      'jobs/insert',
      'member',
      signedJobSchema,
      v.strictObject({ job: jobIdSchema }),
    ),
    /** The jobs in memory, newest first; or only `job`, which may be archived. */
    listJobs: operation(
      'jobs/query',
      'local',
      v.strictObject({ job: v.optional(jobIdSchema) }),
      v.strictObject({ jobs: listOf(jobSummarySchema, jobsMax) }),
    ),
    fetchJob: operation(
      'jobs/get',
      'member',
      v.strictObject({ job: jobIdSchema }),
      signedJobSchema,
    ),
    /** The jobs that this group holds, the newest first. */
    listJobIds: operation(
      'jobs/lookup',
      'member',
      selectionSchema,
      v.strictObject({ jobs: listOf(jobIdSchema, jobsMax) }),
    ),
    /**
     * Signs a manifest and announces it. Like `events create`, it replies with how many other
     * identities have acknowledged. A job that exceeds a quota, here or on all donors, is deleted
     * with its objects. Fault: 'overloaded'.
     */
    createJob: operation(
      'jobs/create',
      'local',
      v.strictObject({ manifest: jobManifestSchema }),
      v.strictObject({ job: jobIdSchema, acknowledged: natural }),
    ),

    // Most finished jobs are archived on disk, and only donors replicate them unasked.
    /** Brings jobs into memory, from the archive and from other members. */
    loadJobs: operation('archive/get', 'local', selectionSchema, empty),
    /** All jobs but the `partial` ones, without reading the archive. */
    listJobStates: operation(
      'archive/query',
      'local',
      empty,
      v.strictObject({ jobs: v.array(v.pick(jobSummarySchema, ['id', 'state', 'events'])) }),
    ),

    // The details of the fold.
    /**
     * Decided ranges from item `from` on, in ascending order, at most `max`. `by` says who ran
     * what. For a sharded job the default fetches the bundles up to `end`; `view` 'root' gives
     * whole deliveries instead, and 'local' only parts whose events are held here.
     */
    listDecided: operation(
      'decisions/query',
      'local',
      v.strictObject({
        job: jobIdSchema,
        from: natural,
        end: v.optional(natural),
        max: positive,
        view: v.optional(v.picklist(['root', 'local'])),
      }),
      v.strictObject({ spans: listOf(decidedSpanSchema, 10_000) }),
    ),
    /**
     * Undecided ranges from `from` on, in ascending order, at most `max`, none spanning two input
     * batches, with the identities that have failed at them. If `end` is past an open job's
     * current items, the future ones count as undecided.
     */
    listUndecided: operation(
      'decisions/lookup',
      'local',
      v.strictObject({
        job: jobIdSchema,
        from: natural,
        end: v.optional(natural),
        max: positive,
        scope: v.optional(v.picklist(lookupScopes)),
      }),
      v.strictObject({
        undecided: listOf(
          v.strictObject({
            range: rangeSchema,
            round: natural,
            failedBy: listOf(identityIdSchema, 16),
            /**
             * Present if the range is a part that a donor has computed. Results for exactly this
             * range are compared.
             */
            votes: v.optional(partVotesSchema),
            /** The lease under which this group computes the range. No event may span two. */
            shard: v.optional(eventIdSchema),
          }),
          10_000,
        ),
        /** Of the items from `from` to `end`, in ascending order. */
        long: listOf(longItemSchema, longItemsPerReplyMax),
        /** The scope 'runnable' adds the items that have yielded to another job. */
        preempted: v.optional(v.array(natural)),
        /** With scope 'runnable': the donors' records, and how many items they have to compute. */
        tallies: v.optional(v.array(donorTallySchema)),
        items: v.optional(natural),
        /** With scope 'queueable': smaller parts would fill the ledger before the job ends. */
        partItemsMin: v.optional(positive),
      }),
    ),
    /** `settingVersion` and `round` are the highest so far. */
    getFold: operation(
      'decisions/get',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({
        contributors: listOf(contributorSchema, 1_000),
        surplusItems: natural,
        clock: clockSchema,
        unloadable: natural,
        /** A donor's error message from loading the code; '' if it loads. */
        loadError: text(2_000),
        settingVersion: natural,
        round: natural,
        /** The position that an append or a close has to name. */
        items: natural,
        open: v.boolean(),
        tail: v.nullable(eventIdSchema),
      }),
    ),

    // Only for jobs whose results are checked by voting; empty for others.
    /** The donors that have taken part. */
    listReputations: operation(
      'reputations/query',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({
        donors: listOf(donorRecordSchema, donorRecordsMax),
        evidence: evidenceSchema,
        findings: v.nullable(findingsSchema),
      }),
    ),
    getReputation: operation(
      'reputations/get',
      'local',
      v.strictObject({
        job: jobIdSchema,
        identity: identityIdSchema,
        at: v.optional(v.strictObject(aboutPart)),
      }),
      donorRecordSchema,
    ),
    /**
     * Donors that this tab's own stored jobs have shown to be reliable, the most reliable first.
     */
    listReliableDonors: operation(
      'reputations/lookup',
      'local',
      empty,
      v.strictObject({ known: listOf(identityIdSchema, knownDonorsMax) }),
    ),

    /** The votes on exactly this part; null if there are none. */
    getVotes: operation(
      'votes/get',
      'local',
      v.strictObject({ job: jobIdSchema, ...aboutPart }),
      v.strictObject({ votes: v.nullable(partVotesSchema), decided: v.boolean() }),
    ),
    /**
     * The checks that the job is waiting for, and the results that this donor has yet to compare
     * with its own.
     */
    listPendingChecks: operation(
      'votes/query',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({
        closing: listOf(closingCheckSchema, checksPerReplyMax),
        /** Parts that this tab has voted on, and that need another donor to reach a quorum. */
        ties: listOf(closingCheckSchema, checksPerReplyMax),
        comparisons: listOf(comparisonSchema, checksPerReplyMax),
      }),
    ),

    /**
     * Picks a part that was decided by a single donor other than this one. `share` (0 to 1) selects
     * which.
     */
    pickSpotCheck: operation(
      'spotChecks/get',
      'local',
      v.strictObject({ job: jobIdSchema, share: amount }),
      v.strictObject({
        part: v.nullable(v.strictObject({ range: rangeSchema, round: natural })),
      }),
    ),

    /** The withdrawn items, in ascending order. */
    listWithdrawn: operation(
      'withdrawals/query',
      'local',
      v.strictObject({ job: jobIdSchema, within: v.optional(rangeSchema) }),
      v.strictObject({ ranges: v.array(rangeSchema) }),
    ),

    /** Team contributions to all jobs known here. */
    listTeamContributions: operation(
      'teams/query',
      'local',
      empty,
      v.strictObject({ contributions: listOf(teamContributionSchema, teamContributionsMax) }),
    ),

    /** What this group's members have done for the jobs in memory, as far as this tab has seen. */
    listDonorWork: operation(
      'work/query',
      'local',
      empty,
      v.strictObject({ work: v.array(donorWorkSchema) }),
    ),
    ...shardOperations,

    /** In the order of their items. Fetches nothing. */
    listDeliveries: operation(
      'deliveries/query',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ deliveries: v.array(countedDeliverySchema) }),
    ),
    /**
     * Fetches and verifies a bundle, and returns what its donors' events say about `ranges`; by
     * default, about all delivered items.
     */
    readDelivery: operation(
      'deliveries/get',
      'local',
      v.strictObject({
        job: jobIdSchema,
        event: eventIdSchema,
        ranges: v.optional(v.array(rangeSchema)),
      }),
      v.strictObject({
        spans: v.array(decidedSpanSchema),
        parts: v.array(computedPartSchema),
        /** Voters' results that the bundle lacks. Each span has at least one other. */
        missing: v.array(objectIdSchema),
        convicted: v.array(identityIdSchema),
        evidence: evidenceSchema,
        checks: v.nullable(findingsSchema),
      }),
    ),

    // Where the values of a job's items are.
    /**
     * The batches that touch [from, end), in ascending order, at most `batchesPerReplyMax`.
     * `waitMs`: how long to wait for an open job to have `end` items.
     */
    listBatches: operation(
      'batches/query',
      'local',
      v.strictObject({
        job: jobIdSchema,
        from: natural,
        end: natural,
        waitMs: v.optional(amount),
      }),
      v.strictObject({ batches: listOf(inputBatchSchema, batchesPerReplyMax), items: natural }),
    ),
    /**
     * Which of these appends are in effect. If two follow the same one, only one of them is
     * (services/ledger/fold/append-chain.ts).
     */
    listEffectiveAppends: operation(
      'batches/lookup',
      'local',
      v.strictObject({ job: jobIdSchema, batches: listOf(eventIdSchema, appendsPerJobMax) }),
      v.strictObject({ counting: listOf(eventIdSchema, appendsPerJobMax) }),
    ),

    /** The computed events in order of arrival. Repeat from `next`; an empty reply is the end. */
    listComputedParts: operation(
      'events/query',
      'local',
      v.strictObject({ job: jobIdSchema, from: natural }),
      v.strictObject({ parts: listOf(computedPartSchema, partsPerReplyMax), next: natural }),
    ),
    /** A page of milestones, in order of arrival. Repeat from `next` until it stops advancing. */
    listMilestones: operation(
      'events/lookup',
      'local',
      v.strictObject({ job: jobIdSchema, from: natural }),
      v.strictObject({ milestones: v.array(milestoneSchema), next: natural }),
    ),
    /**
     * Numbers, signs and stores an event, and sends it to the members. Replies when
     * `ackStoresMin` identities hold it (or all there are, including this one), or after
     * `ackWaitMs`. `acknowledged` counts other identities. A setting gets a version above the
     * highest so far, and a new round gets its number here. An append or a close that does not
     * follow the last append is 'refused'. For an `accepted` event, or with
     * `acknowledged: false`, it replies once the event is durable here (if the store is), so that
     * readers of results need not wait for other peers.
     */
    createEvent: operation(
      'events/create',
      'local',
      v.strictObject({
        job: jobIdSchema,
        body: eventBodySchema,
        acknowledged: v.optional(v.literal(false)),
        /** The event's wall time, if that is not now. */
        at: v.optional(amount),
      }),
      v.strictObject({ event: eventIdSchema, acknowledged: natural }),
    ),
    /**
     * Events from a member. Replies once they are durable. `refused` gives reasons by index, with
     * the packed events after the others. Fault: 'malformed'.
     */
    storeEvents: operation(
      'events/insert',
      'member',
      v.strictObject({ job: jobIdSchema, ...someEvents }),
      v.strictObject({
        held: natural,
        refused: listOf(v.strictObject({ at: natural, why: text(200) }), eventsPerExchangeMax),
      }),
    ),

    /**
     * Anti-entropy. The reply has the events that the caller lacks (`more`: some did not fit),
     * and the clocks here that differ, so that the caller can send what is missing here.
     */
    exchangeClocks: operation(
      'clocks/query',
      'member',
      v.strictObject({
        /** XOR of the ids of all jobs and events held. */
        jobsKnown: hashSchema,
        /**
         * `clocks` names every job that the caller holds with `after` < id <= `until` (null: no
         * limit). Without a window, only `same` is requested.
         */
        window: v.nullable(
          v.strictObject({ after: v.nullable(jobIdSchema), until: v.nullable(jobIdSchema) }),
        ),
        clocks: listOf(exchange, 256),
        /** Jobs in the window that the caller has dropped: expired, deleted or evicted. */
        over: listOf(jobIdSchema, expiredJobsMax),
        /** Of the jobs that it did not name, the caller wants only these. */
        only: v.optional(selectionSchema),
      }),
      v.strictObject({
        same: v.boolean(),
        /** Without a window, unless `same`: the digests of all jobs and the unfinished ones. */
        digests: v.optional(v.strictObject({ all: hashSchema, unfinished: hashSchema })),
        /** This tab keeps no history, so it does not want the finished jobs that it lacks. */
        lazy: v.optional(v.literal(true)),
        more: v.boolean(),
        /**
         * The clocks of named jobs that differ here. For a job that is not known here, the clock
         * is empty.
         */
        clocks: listOf(exchange, 256),
        events: listOf(v.strictObject({ job: jobIdSchema, ...someEvents }), 64),
        /** Jobs in the window that the caller did not name. */
        jobs: listOf(signedJobSchema, 64),
        /** Named jobs that were dropped here. */
        over: listOf(jobIdSchema, expiredJobsMax),
      }),
    ),
    /**
     * Compares one node of the hash tree: returns the next digits after `prefix` under which the
     * two peers' jobs differ.
     */
    compareTreeNode: operation(
      'clocks/lookup',
      'member',
      v.strictObject({
        prefix: v.pipe(v.string(), v.regex(/^[0-9a-f]{0,8}$/)),
        /** For each next digit, a hash over those jobs (services/ledger/sync/merkle-tree.ts). */
        children: v.pipe(
          bytes(hashBytesOfNode * nodeChildren),
          v.minLength(hashBytesOfNode * nodeChildren),
        ),
      }),
      v.strictObject({ unlike: listOf(v.pipe(v.string(), v.regex(/^[0-9a-f]$/)), nodeChildren) }),
    ),

    // Searches other groups for jobs, and stores what it finds. A caller from another group gets
    // only what is held here.
    /** This tab follows the job from then on. Fault: 'not-found'. */
    findJob: operation(
      'finds/lookup',
      'member',
      v.strictObject({ job: jobIdSchema }),
      signedJobSchema,
    ),
    /**
     * Fetches all jobs of a submitter, and returns the newest that are in memory. In the
     * `background`, a tab without a disk skips the finished ones.
     */
    findJobs: operation(
      'finds/query',
      'member',
      v.strictObject({ submitter: identityIdSchema, background: v.optional(v.literal(true)) }),
      v.strictObject({ jobs: listOf(signedJobSchema, foundJobsMax) }),
    ),

    /**
     * The objects that a job's ledger names: code, shared files and input, and the results from
     * the cursor `resultsFrom` on. `bundledIn`: the groups that hold a bundle. Released objects
     * are left out.
     */
    listObjects: operation(
      'objects/get',
      'local',
      v.strictObject({ job: jobIdSchema, resultsFrom: v.optional(natural) }),
      v.strictObject({
        inputs: v.array(objectIdSchema),
        results: v.array(
          v.strictObject({
            id: objectIdSchema,
            items: rangeSchema,
            bundledIn: v.optional(v.array(groupIdSchema)),
          }),
        ),
        next: natural,
      }),
    ),

    /** Whether this tab acts for the job's home or for a standby. 'refused' for a denied job. */
    getReplicaRole: operation(
      'replicas/get',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({
        leadsHome: v.boolean(),
        isStandby: v.boolean(),
        homes: v.array(groupIdSchema),
      }),
    ),
    /**
     * Synchronises a job with its home and standbys in other groups, and returns those that now
     * have it.
     */
    syncReplicas: operation(
      'replicas/update',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ groups: v.array(groupIdSchema) }),
    ),
    /** Synchronises a job with a group, or with one particular member of it. */
    syncWithGroup: operation(
      'replicas/create',
      'local',
      v.strictObject({ job: jobIdSchema, group: groupIdSchema, peer: v.optional(peerIdSchema) }),
      empty,
    ),

    /** The groups that this tab represents. */
    listRepresentedGroups: operation(
      'representedGroups/query',
      'member',
      empty,
      v.strictObject({ groups: listOf(groupIdSchema, groupAliasesMax) }),
    ),

    // Equal clocks with different digests mean that an author has signed two events with one
    // number. Both are found and stored.
    /** Takes a digest for each author, and returns the authors whose digest differs here. */
    compareAuthors: operation(
      'forks/query',
      'member',
      v.strictObject({ job: jobIdSchema, actors: v.record(peerIdSchema, hashSchema) }),
      v.strictObject({ actors: listOf(peerIdSchema, actorsPerJobMax) }),
    ),
    /**
     * Takes the XOR of the event ids for each number from `from` on, 32 bytes each, and returns
     * the events held here at numbers that differ.
     */
    fetchForkedEvents: operation(
      'forks/lookup',
      'member',
      v.strictObject({
        job: jobIdSchema,
        actor: peerIdSchema,
        from: positive,
        digests: bytes(32 * forkNumbersMax),
      }),
      v.strictObject({ events: listOf(signedEventSchema, eventsPerExchangeMax) }),
    ),
  },
  publishes: {
    /**
     * The unfinished and the recently used jobs, newest first: within 20 ms when one has arrived or
     * ended, else at most every 100 ms.
     */
    jobs: v.strictObject({ jobs: listOf(jobSummarySchema, jobsMax) }),
    /** This tab no longer holds the job. `last` is absent if it was archived. */
    removed: v.strictObject({ job: jobIdSchema, last: v.optional(jobSummarySchema) }),
    /** The jobs that this tab exchanges with other groups, the latest first. */
    relations: v.strictObject({ relations: listOf(relationSchema, relationsMax) }),
    /** Newly decided ranges. The queue drops their records immediately. */
    decided: v.strictObject({
      job: jobIdSchema,
      ranges: listOf(rangeSchema, 10_000),
      ended: v.boolean(),
    }),
  },
  memberPublications: ['relations'],
});
