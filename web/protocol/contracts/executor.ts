// Contract of the executor service, which runs claimed parts in sandboxes.
import * as v from 'valibot';
import { sharedObjectsMax, checkpointChainMax, codeBytesMax } from '../limits.ts';
import { contract, operation } from '../contract.ts';
import { runtimes } from '../jobs/runtimes.ts';
import { abandonedRunSchema, phasesSchema } from '../jobs/phases.ts';
import { storedAnswerSchema } from '../jobs/votes.ts';
import { checkpointsPerReplyMax } from './queue.ts';
import { localSettingsEntries, sharedFileSchema } from '../jobs/job-manifest.ts';
import {
  amount,
  bufferIndex,
  bytes,
  empty,
  eventIdSchema,
  jobIdSchema,
  listOf,
  natural,
  objectIdSchema,
  positive,
  rangeSchema,
  recordIdSchema,
  text,
} from '../schemas.ts';
import { receiptsSchema } from '../checkpoints/donor-receipts.ts';
import { usedSchema } from '../usage-schemas.ts';

export const loadingSchema = v.strictObject({
  what: v.picklist(['runtime', 'packages', 'files']),
  doneBytes: natural,
  totalBytes: natural,
  bytesPerSecond: amount,
});

const runningSchema = v.strictObject({
  job: jobIdSchema,
  record: recordIdSchema,
  range: rangeSchema,
  /** How many items are finished, of the `items` in the range that were not decided before. */
  finished: natural,
  items: natural,
  /** A paused run holds no core, and resumes before any other run starts. */
  phase: v.picklist(['waiting', 'fetching', 'running', 'paused', 'stopping']),
  /** Of a paused run: the memory that it holds, and the time until it is dropped. */
  paused: v.optional(v.strictObject({ memoryMiB: amount, dropsInMs: amount })),
  /** Of a running run: it keeps its core, but stands still while other programs need that. */
  throttled: v.optional(v.literal(true)),
  /** A run that has no results yet reports the download that it waits for. */
  loading: v.optional(loadingSchema),
  startedAgoMs: amount,
  /** The progress of the item that reports one, 0 to 1; null if the code reports none. */
  progress: v.nullable(amount),
  /** The first item without a result. */
  item: v.optional(natural),
});
export type Running = v.InferOutput<typeof runningSchema>;

/** The mean time of the latest `items` of a job on this tab. */
export const itemTimeSchema = v.strictObject({
  job: jobIdSchema,
  items: natural,
  itemMs: amount,
  /** Whether it is still working on that job, as far as its results tell. */
  isCurrent: v.boolean(),
});
export type ItemTime = v.InferOutput<typeof itemTimeSchema>;

export const memoryNeedsMax = 256;

const memoryNeedSchema = v.strictObject({
  job: jobIdSchema,
  /** What a worker of the job is expected to take. */
  expectedMiB: natural,
  /** What an item asked for, if that was more than the donor allowed; otherwise 0. */
  requiredMiB: natural,
});
export type MemoryNeed = v.InferOutput<typeof memoryNeedSchema>;

const memoryStateSchema = v.strictObject({
  /** By all sandboxes of jobs and apps. */
  usedMiB: natural,
  /** The donor's limit, less what apps hold. */
  forJobsMiB: natural,
  needs: listOf(memoryNeedSchema, memoryNeedsMax),
  /** The job of each open sandbox. */
  open: v.array(jobIdSchema),
});
export type MemoryState = v.InferOutput<typeof memoryStateSchema>;

/** How many items one trial run may have, and how many lines their code may log. */
const trialItemsMax = 16;
export const trialLogsMax = 200;

/**
 * Result blobs, in order, one for each run of consecutive finished items in one batch of input.
 * Each lists the failed items in it. It also names the batch that its items were read from (null:
 * the manifest's own input), so that its results stay right whatever is appended meanwhile.
 */
const resultBlobs = listOf(
  v.strictObject({
    range: rangeSchema,
    batch: v.nullable(eventIdSchema),
    failed: listOf(rangeSchema, 1_000_000),
    data: bufferIndex,
    tookMs: amount,
    used: v.optional(usedSchema),
    endedAt: v.optional(amount),
    hasReceipts: v.optional(v.boolean()),
    phases: v.optional(phasesSchema),
  }),
  1_024,
);

/**
 * The latest state of an unfinished item, and its compute time in ms: a full state followed by
 * deltas, in order. `before`: how many such chunks the run had before these. `inherited`: the
 * objects that the first chunks were read from.
 */
const savedStateSchema = v.nullable(
  v.strictObject({
    item: natural,
    step: natural,
    before: natural,
    data: listOf(bufferIndex, checkpointChainMax),
    inherited: listOf(objectIdSchema, checkpointChainMax),
  }),
);
export type SavedState = v.InferOutput<typeof savedStateSchema>;

/**
 * Nobody waits for a `periodic` state. A `standalone` one is full, and not one of the run's numbered
 * chunks.
 */
const saveKindSchema = v.picklist(['periodic', 'standalone']);
export type SaveKind = v.InferOutput<typeof saveKindSchema>;

/**
 * How a run has ended, and its results. The values are in packed result blobs
 * (formats/result-blob-codec.ts).
 */
const runOutcomeSchema = v.strictObject({
  ended: v.picklist([
    'finished', // every item has an outcome
    'stopped', // it was interrupted and not paused, dropped while paused, or deleted
    'unloadable', // the code cannot be loaded
    'died', // no sandbox was available; earlier results are included
    'no-data', // input or code could not be fetched
    'no-engine', // this tab lacks the job's runtime
    'no-allowance', // its files exceed what the donor may still download today
    'browser-limit', // the next item is left to another browser; earlier results are included
  ]),
  message: text(2_000),
  /** With 'unloadable': loading took too long, which may be this machine's fault. */
  timedOut: v.optional(v.literal(true)),
  /** With 'stopped': it had as many results, or crashes, as one run may have. */
  reachedLimit: v.optional(v.literal(true)),
  /** A run that ends with 'no-allowance' gives the size of the files that it lacks. */
  downloadBytes: v.optional(amount),
  /** How long it occupied a worker, regardless of the outcome. Pauses do not count. */
  workerMs: amount,
  /** If it was stopped in the middle of an item: which item, and how long that had run. */
  interrupted: v.nullable(v.strictObject({ item: natural, ranMs: amount })),
  blobs: resultBlobs,
  saved: v.optional(savedStateSchema),
});
export type RunOutcome = v.InferOutput<typeof runOutcomeSchema>;

/**
 * A run that checks work instead of computing items. Each item's result is `true` if the check
 * holds.
 */
const checkSchema = v.variant('kind', [
  /** Whether the item gets from one state to the other. An empty `from` is its initial state. */
  v.strictObject({
    kind: v.literal('interval'),
    from: listOf(objectIdSchema, checkpointChainMax),
    to: listOf(objectIdSchema, checkpointChainMax),
  }),
  /** Whether the job's comparator considers the values of two results equal. */
  v.strictObject({
    kind: v.literal('comparison'),
    own: storedAnswerSchema,
    other: storedAnswerSchema,
  }),
]);
export type Check = v.InferOutput<typeof checkSchema>;

/** Code that runs outside a job's queue: a trial run or a reduce step. */
const ownProgram = {
  code: text(codeBytesMax),
  /** Default: 'js'. */
  runtime: v.optional(v.picklist(runtimes)),
  /** As in a job's manifest. */
  memoryMiB: v.optional(positive),
  /** Default: those of manifest versions 1 and 2, with a seed of zeros and the current time. */
  semantics: v.optional(
    v.strictObject({
      seed: text(64),
      epochMs: amount,
      version: v.exactOptional(v.picklist([3, 5])),
      checked: v.exactOptional(v.literal(true)),
      seeded: v.exactOptional(v.literal(true)),
      secretSeed: v.exactOptional(text(64)),
      items: v.exactOptional(natural),
      votes: v.exactOptional(v.literal(3)),
      portableMath: v.exactOptional(v.literal(true)),
      keepFiles: v.exactOptional(v.literal(true)),
      runsOnce: v.exactOptional(v.literal(true)),
      ...localSettingsEntries,
    }),
  ),
  /** Its shared files: each an object in the network, or bytes in an attached buffer. */
  shared: v.optional(
    listOf(
      v.strictObject({
        ...v.omit(sharedFileSchema, ['object']).entries,
        from: v.union([objectIdSchema, bufferIndex]),
      }),
      sharedObjectsMax,
    ),
  ),
};
export type OwnProgram = v.InferOutput<v.StrictObjectSchema<typeof ownProgram, undefined>>;

/** The caller's name for a trial or an evaluation, by which it can stop it. */
const localRunId = text(64);

const engineFields = { runtime: v.picklist(runtimes), id: text(256) };

export const executorContract = contract({
  name: 'executor',
  operations: {
    /**
     * Replies once the run has ended, however it ended. Data is fetched immediately, and the run
     * starts when a worker is free and allowed.
     */
    run: operation(
      'runs/submit',
      'local',
      v.strictObject({
        job: jobIdSchema,
        record: recordIdSchema,
        /** The ranges of items to compute, in ascending order. */
        ranges: v.pipe(listOf(rangeSchema, 1_024), v.minLength(1)),
        check: v.optional(checkSchema),
        /** From the claim. The run's results report it. */
        abandoned: v.optional(abandonedRunSchema),
        /** Checkpoints to resume from, each item's furthest first. */
        saved: v.optional(
          listOf(
            v.strictObject({
              item: natural,
              step: natural,
              objects: listOf(objectIdSchema, checkpointChainMax),
              history: text(2_000),
              receipts: v.optional(receiptsSchema),
            }),
            checkpointsPerReplyMax,
          ),
        ),
      }),
      runOutcomeSchema,
    ),
    listRuns: operation(
      'runs/query',
      'local',
      empty,
      v.strictObject({ running: listOf(runningSchema, 256) }),
    ),
    /**
     * Ends a run early: no item from `end` on is started. Replies with the first item that is
     * left, which is later than `end` if that one had already started. 'not-found' if there is no
     * such run.
     */
    truncateRun: operation(
      'runs/update',
      'local',
      v.strictObject({ record: recordIdSchema, end: natural }),
      v.strictObject({ end: natural }),
    ),
    /** Stops runs immediately. Their replies contain the finished results. */
    stopRuns: operation(
      'runs/delete',
      'local',
      v.strictObject({ records: v.nullable(listOf(recordIdSchema, 256)) }),
      empty,
    ),

    /**
     * Has a run leave out these items. Repeat it while the run lasts: an item in progress is given
     * up only by a later call. `isSpent`: no other items remain. 'not-found' if the run has ended.
     */
    skipItems: operation(
      'skips/update',
      'local',
      v.strictObject({ record: recordIdSchema, ranges: v.array(rangeSchema) }),
      v.strictObject({ isSpent: v.boolean() }),
    ),

    // Leases one of the donor's cores to the tab's apps. `leaseCore` replies once it is free; `releaseCore`
    // releases it, or withdraws the request.
    leaseCore: operation('cores/create', 'local', v.strictObject({ lease: natural }), empty),
    releaseCore: operation('cores/delete', 'local', v.strictObject({ lease: natural }), empty),

    /** Sets how much memory the tab's apps hold. Replies once the jobs have made room. */
    reserveMemory: operation(
      'reservations/replace',
      'local',
      v.strictObject({ appsMiB: natural }),
      empty,
    ),

    /**
     * Takes the results that a run has finished so far; its own reply has the rest. 'not-found' if
     * the run has ended.
     */
    takeFinishedResults: operation(
      'finished/delete',
      'local',
      v.strictObject({ record: recordIdSchema }),
      v.strictObject({ blobs: resultBlobs }),
    ),

    // The engines that members pass to each other (services/executor/engine-swarm.ts).
    /**
     * The receiver's place in the line of those who load the engine: 0 if it has all of it, and
     * null if it has nothing to pass on. One that is still choosing its place replies null,
     * unless the caller `waitsForChoice`.
     */
    getEngineTicket: operation(
      'engines/lookup',
      'member',
      v.strictObject({ ...engineFields, waitsForChoice: v.boolean() }),
      v.strictObject({ ticket: v.nullable(amount) }),
    ),
    /** Replies when the receiver has the segment, which is the only buffer. */
    fetchEngineSegment: operation(
      'engines/get',
      'member',
      v.strictObject({ ...engineFields, index: natural }),
      empty,
    ),

    /**
     * The running item's latest state; for a stoppable program, its current state. 'not-found' if
     * the run has ended.
     */
    getItemState: operation(
      'states/get',
      'local',
      v.strictObject({ record: recordIdSchema, kind: v.optional(saveKindSchema) }),
      v.strictObject({ saved: savedStateSchema }),
    ),
    /** Applies a `Merge` to the running item's latest state. */
    mergeItemState: operation(
      'states/update',
      'local',
      v.strictObject({
        record: recordIdSchema,
        before: natural,
        from: natural,
        end: natural,
        data: bufferIndex,
      }),
      empty,
    ),
    /** Fetches the state and the programs of an item that is about to move here. */
    prefetchState: operation(
      'states/create',
      'local',
      v.strictObject({ job: jobIdSchema, objects: listOf(objectIdSchema, checkpointChainMax) }),
      empty,
    ),

    // Runs the user's own code outside the queue, such as a reduce step, so it needs no consent.
    // Each buffer of `values` is a packed run (lib/bytes/packed-list.ts) of encoded values
    // (lib/encoding/value-codec.ts), as in a result blob. The code's default function is called
    // once, with a list of all these values in order and a task like that of an item (with `args`
    // in it). `data` is its encoded result.
    evaluate: operation(
      'evaluations/submit',
      'local',
      v.strictObject({
        ...ownProgram,
        id: v.optional(localRunId),
        args: v.optional(bytes(64 * 1024)),
        values: listOf(bufferIndex, 64),
        itemMs: positive,
      }),
      v.strictObject({
        ok: v.boolean(),
        message: text(2_000),
        /** What the code threw, if it could not be loaded. */
        loadError: v.optional(text(2_000)),
        loadStack: v.optional(text(20_000)),
        data: v.nullable(bufferIndex),
      }),
    ),
    /** Stops the evaluations and trials with this id. Their requests end as failures. */
    stopLocalRun: operation(
      'evaluations/delete',
      'local',
      v.strictObject({ id: localRunId }),
      empty,
    ),

    // Runs a few items before there is a job, exactly as a job would: by their index, with `args`,
    // within `itemMs`. The single buffer is a packed run of their encoded values. `loaded` is false
    // if the code could not be loaded, and `message` says why.
    /** The shared files that the trial or evaluation with this id waits for. */
    getTrialProgress: operation(
      'trials/get',
      'local',
      v.strictObject({ id: localRunId }),
      v.strictObject({ loading: v.nullable(loadingSchema) }),
    ),
    runTrial: operation(
      'trials/submit',
      'local',
      v.strictObject({
        ...ownProgram,
        id: v.optional(localRunId),
        args: bytes(64 * 1024),
        values: bufferIndex,
        indices: v.pipe(listOf(natural, trialItemsMax), v.minLength(1)),
        itemMs: positive,
      }),
      v.strictObject({
        loaded: v.boolean(),
        message: text(2_000),
        loadMs: amount,
        items: listOf(
          v.strictObject({
            index: natural,
            tookMs: amount,
            error: v.nullable(
              v.strictObject({ name: text(200), message: text(4_000), stack: text(20_000) }),
            ),
            data: v.nullable(bufferIndex),
          }),
          trialItemsMax,
        ),
        logs: listOf(v.strictObject({ index: natural, text: text(4_000) }), trialLogsMax),
      }),
    ),

    /** The reply describes the job that this tab computed last, and is null if there is none. */
    getItemTime: operation(
      'itemTime/get',
      'local',
      empty,
      v.strictObject({ itemTime: v.nullable(itemTimeSchema) }),
    ),
  },
  publishes: {
    running: v.strictObject({ running: listOf(runningSchema, 256) }),
    memory: memoryStateSchema,
    logs: v.strictObject({ job: jobIdSchema, index: natural, text: text(4_000) }),
  },
  memberPublications: ['running'],
});
