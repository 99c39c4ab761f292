// The events of a job's ledger (rules 5, 6, 9, 10): signed, complete in themselves, and foldable in
// any order.
import * as v from 'valibot';
import {
  actorsPerJobMax,
  auditExcludedMax,
  eventBytesMax,
  eventsAheadMax,
  priorityMax,
  settingsPerJobMax,
} from '../limits.ts';
import {
  amount,
  bytes,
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
  recordIdSchema,
  teamMarkSchema,
  text,
} from '../schemas.ts';
import { jobInputSchema, type JobManifest } from './job-manifest.ts';
import { laneSchema } from '../checkpoints/lane.ts';
import { layerSchema, layersMax } from './layers.ts';
import { phasesSchema } from './phases.ts';
import {
  deliverySchema,
  gapsSchema,
  homesSchema,
  leaseFields,
  shardRangesSchema,
} from './shard.ts';

/**
 * How many ranges of failed items a computed event may list. With more, several events are written.
 */
export const failedRangesMax = 512;
/** How many ranges of items a loan may have. */
const legacyLeaseRangesMax = 64;
/**
 * How many ranges one accepted event may take. With more, several events are written, each shorter
 * than `eventBytesMax`.
 */
export const acceptedSpansMax = 512;
/** The same for a withdrawal. */
export const withdrawnRangesMax = 2_048;

export const sealSaltBytes = 16;
/** How many seals a revealed result may name. */
export const sealsNamedMax = 16;

export const comparatorErrorCharsMax = 300;

export const raisedCharsMax = { name: 100, call: 200, message: 500, stack: 4_000 } as const;

/** The exception that a Python call has returned to its caller. */
export const raisedCallSchema = v.strictObject({
  name: text(raisedCharsMax.name),
  details: v.optional(
    v.strictObject({
      call: text(raisedCharsMax.call),
      message: text(raisedCharsMax.message),
      stack: text(raisedCharsMax.stack),
    }),
  ),
});
export type RaisedCall = v.InferOutput<typeof raisedCallSchema>;

export const aboutPart = { batch: v.optional(eventIdSchema), range: rangeSchema, round: natural };

/**
 * The state of a job's audit, as its submitter has recorded it (rule 17). An unchecked job uses only
 * `excluded`.
 */
export const auditStateSchema = v.strictObject({
  /** Samples with a mismatch since the last one that passed. */
  failedSamples: natural,
  /** Donors whose results were voided. They get no more of the job's parts. */
  excluded: listOf(identityIdSchema, auditExcludedMax),
  /** The item of the latest mismatch. */
  mismatch: v.optional(natural),
  /** The job has failed its audit. */
  abandoned: v.optional(v.literal(true)),
  /** The sum of all samples with a mismatch. Unlike the other fields, it is never reset. */
  found: v.optional(
    v.strictObject({
      sampled: natural,
      mismatches: natural,
      /** The results that were computed again as a consequence. */
      voided: natural,
      donors: listOf(identityIdSchema, auditExcludedMax),
    }),
  ),
});
export type AuditState = v.InferOutput<typeof auditStateSchema>;

export const eventBodySchema = v.variant('kind', [
  /**
   * The items in `range` were run. `failed` lists those that threw or exceeded their limits. Values
   * and errors are in the result object.
   */
  v.strictObject({
    kind: v.literal('computed'),
    /**
     * The batch of input that the items belong to: the event that appended it, or absent for the
     * manifest's own input. All of `range` is in it.
     */
    batch: v.optional(eventIdSchema),
    range: rangeSchema,
    failed: listOf(rangeSchema, failedRangesMax),
    /** Counts only for items that are in this round. */
    round: natural,
    record: v.nullable(recordIdSchema),
    result: objectIdSchema,
    /**
     * SHA-256 of (SHA-256 of the end offsets, SHA-256 of the bytes) of the packed values of
     * `range`. Equal results have equal hashes, whoever ran them.
     */
    resultHash: hashSchema,
    tookMs: amount,
    /**
     * The team credited with the work. Only holders of the team's link can tell which team it is.
     * It does not affect the fold.
     */
    team: v.optional(teamMarkSchema),
    /**
     * Like `resultHash`, of values without what may differ between donors (compared-values.ts).
     * Only in jobs with `redundancy`, as is the next one.
     */
    near: v.optional(hashSchema),
    /**
     * Reveals the author's own `sealed` event. `seals`: those that the author knew when it revealed
     * its result, including its own.
     */
    opens: v.optional(
      v.strictObject({ salt: bytes(sealSaltBytes), seals: listOf(eventIdSchema, sealsNamedMax) }),
    ),
    /**
     * With 'intervals': the author resumed from another donor's states, and has checked only
     * samples of them.
     */
    resumed: v.optional(v.literal(true)),
    /** Present if the author resumed from other donors' checkpoints. */
    lane: v.optional(laneSchema),
    /**
     * Makes it a delivery (rule 13): `result` is a bundle whose signed events decide `range`,
     * except for `gaps`. `unsteady`: the failed items on which donors could not agree.
     */
    shard: v.optional(
      v.strictObject({
        lease: eventIdSchema,
        gaps: gapsSchema,
        groups: deliverySchema.entries.groups,
        unsteady: v.optional(gapsSchema),
      }),
    ),
    /** Since the author's last result for the job. They do not affect the fold. */
    phases: v.optional(phasesSchema),
  }),
  /**
   * The author has computed these items, and withholds the result until enough others have too, so
   * that it cannot be copied. `seal`: lib/verification/result-seal.ts.
   */
  v.strictObject({ kind: v.literal('sealed'), ...aboutPart, seal: hashSchema }),
  /**
   * The results for this part reach no quorum, and the author sees no other donor who could break
   * the tie.
   */
  v.strictObject({ kind: v.literal('tied'), ...aboutPart }),
  /**
   * Only by the submitter, whose result a quorum has contradicted: its result from a second run.
   * The fields are those of `computed`.
   */
  v.strictObject({
    kind: v.literal('recomputed'),
    ...aboutPart,
    failed: listOf(rangeSchema, failedRangesMax),
    resultHash: hashSchema,
    near: v.optional(hashSchema),
  }),
  /**
   * The comparator's verdict on the author's own result and the one with `resultHash`. `problem`:
   * the comparator failed.
   */
  v.strictObject({
    kind: v.literal('compared'),
    ...aboutPart,
    resultHash: hashSchema,
    same: v.boolean(),
    problem: v.optional(text(comparatorErrorCharsMax)),
  }),
  /**
   * The author has repeated one of the `intervals` (counted from 1) that `by` computed of an item,
   * and reached the `same` state or not.
   */
  v.strictObject({
    kind: v.literal('repeated'),
    ...aboutPart,
    item: natural,
    by: identityIdSchema,
    interval: positive,
    intervals: positive,
    same: v.boolean(),
    tookMs: amount,
  }),
  /**
   * The code could not be loaded here. `itemAttemptsMax` of these fail the job, but each other
   * identity counts for at most one less than that.
   */
  v.strictObject({ kind: v.literal('unloadable'), message: text(2_000) }),
  /** This item had run for `ranMs` when the donor's user returned, or another job `preempted` it. */
  v.strictObject({
    kind: v.literal('interrupted'),
    item: natural,
    round: natural,
    ranMs: amount,
    preempted: v.optional(v.literal(true)),
  }),
  /**
   * The submitter has accepted these results, so they never change again. `unsteady` and
   * `raised`: as failures, whatever the event says.
   */
  v.strictObject({
    kind: v.literal('accepted'),
    spans: listOf(
      v.strictObject({
        range: rangeSchema,
        event: eventIdSchema,
        unsteady: v.optional(v.literal(true)),
        raised: v.optional(raisedCallSchema),
      }),
      acceptedSpansMax,
    ),
    /** The size of the audit's sample, on the first acceptance of one without a mismatch. */
    sampled: v.optional(natural),
  }),
  /**
   * The submitter takes these items of an open job back for good (rule 6). `computedLocally`: how
   * many it has computed itself, also of those that it never sent. `reused`: how many further
   * results it has from earlier runs, the last of which was `resumedFrom`. The highest counts.
   */
  v.strictObject({
    kind: v.literal('withdrawn'),
    ranges: listOf(rangeSchema, withdrawnRangesMax),
    computedLocally: natural,
    reused: v.optional(positive),
    resumedFrom: v.optional(jobIdSchema),
  }),
  /** The home group leases a shard, or takes items of it back (rule 13). */
  v.strictObject({ kind: v.literal('leased'), ...leaseFields }),
  v.strictObject({ kind: v.literal('revoked'), lease: eventIdSchema, ranges: shardRangesSchema }),
  /**
   * Follows the first lease and travels with the settings, so that a copy without leases is known
   * to be an excerpt.
   */
  v.strictObject({ kind: v.literal('sharded') }),
  /** Names the acting home and its standbys. The highest (term, event id) counts. */
  v.strictObject({ kind: v.literal('homed'), term: positive, groups: homesSchema }),
  /**
   * Formats 1 and 2 lent items to neighbours. Such events are kept so that clocks agree, and have
   * no effect.
   */
  v.strictObject({
    kind: v.literal('lent'),
    /** In ascending order, without overlaps. */
    ranges: v.pipe(listOf(rangeSchema, legacyLeaseRangesMax), v.minLength(1)),
    /** The round that the items are in. */
    round: natural,
    to: groupIdSchema,
  }),
  /**
   * Only by the submitter. For each field the highest (version, event id) counts; a cancel is
   * final.
   */
  v.strictObject({
    kind: v.literal('setting'),
    version: positive,
    paused: v.optional(v.boolean()),
    cancelled: v.optional(v.literal(true)),
    /** The group that is the job's home from now on, instead of the one in the manifest. */
    home: v.optional(groupIdSchema),
    priority: v.optional(
      v.pipe(v.number(), v.safeInteger(), v.minValue(-priorityMax), v.maxValue(priorityMax)),
    ),
    /**
     * Opens this round for items: they are run again, whatever results they had (to retry or check
     * them). The number is higher than any before and otherwise random, so that results for a round
     * cannot be written before it is opened.
     */
    round: v.optional(
      v.strictObject({ round: positive, ranges: listOf(rangeSchema, failedRangesMax) }),
    ),
    /**
     * More input for an open job, following the append `after` (null: the manifest's own input).
     * `first` is its first item.
     */
    append: v.optional(
      v.strictObject({ after: v.nullable(eventIdSchema), first: natural, input: jobInputSchema }),
    ),
    /**
     * Replaces the job's layers, also for running items. Only for a job that was submitted with
     * `layers`.
     */
    layers: v.optional(listOf(layerSchema, layersMax)),
    audit: v.optional(auditStateSchema),
    /** The job accepts no more input after the append `after`. */
    close: v.optional(v.strictObject({ after: v.nullable(eventIdSchema) })),
  }),
]);
export type EventBody = v.InferOutput<typeof eventBodySchema>;

export const eventSchema = v.strictObject({
  v: v.literal(1),
  job: jobIdSchema,
  /** Author and number, which together identify the event. Numbers start from 1 in each job. */
  actor: peerIdSchema,
  n: positive,
  identity: identityIdSchema,
  /** By the author's clock, in ms since 1970. It is only shown; nothing depends on it. */
  at: amount,
  body: eventBodySchema,
});
export type LedgerEvent = v.InferOutput<typeof eventSchema>;

/**
 * The signature covers a tag, the job's id and the event's bytes. The event's id is the SHA-256 of
 * `bytes`.
 */
export const signedEventSchema = v.strictObject({
  bytes: bytes(eventBytesMax),
  signature: bytes(64),
});
export type SignedEvent = v.InferOutput<typeof signedEventSchema>;

/**
 * Which event numbers are held, for each author: inclusive [from, to] pairs in ascending order,
 * without overlaps.
 */
export const clockSchema = v.pipe(
  v.record(
    peerIdSchema,
    listOf(v.strictTuple([positive, positive]), eventsAheadMax + settingsPerJobMax),
  ),
  v.check((clock) => Object.keys(clock).length <= actorsPerJobMax, 'too many actors'),
);
export type VectorClock = v.InferOutput<typeof clockSchema>;

/** Whether stores may acknowledge the event before it is on disk. A pause or a cancel must last. */
export const isTransientEvent = (job: Pick<JobManifest, 'transient'>, body: EventBody): boolean =>
  job.transient === true && (body.kind !== 'setting' || body.append !== undefined);
