// Contract of the scheduler service, which picks this tab's next work and, while this tab is the
// steward, keeps the queue filled.
import * as v from 'valibot';
import { checkpointSchema } from '../checkpoints/checkpoint.ts';
import { loadingSchema } from './executor.ts';
import { contract, operation } from '../contract.ts';
import { groupPeersMax } from '../limits.ts';
import {
  amount,
  empty,
  groupIdSchema,
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  peerIdSchema,
  rangeSchema,
  recordIdSchema,
  teamMarkSchema,
  text,
} from '../schemas.ts';
import {
  decisionSchema,
  decisionsPerJobMax,
  loggedDecisionSchema,
} from '../jobs/scheduling-decisions.ts';
import { tailSchema } from '../jobs/stragglers.ts';
import { jobStates } from './ledger.ts';
import { announcedRunsSchema } from './queue.ts';

/** The handover of stopped items' states to other peers. `ms` is the elapsed time. */
const handOverSchema = v.strictObject({
  state: v.picklist(['sending', 'done', 'failed']),
  ms: amount,
  bytes: amount,
  leftBytes: amount,
});
export type HandoverProgress = v.InferOutput<typeof handOverSchema>;

/** An item of a job with checkpoints, as the tab that computes it sees it. */
const runningItemSchema = v.strictObject({
  item: natural,
  progress: v.nullable(amount),
  moving: v.boolean(),
  /** How often this tab has merged the item's increments. */
  merges: natural,
  /** The work that would be lost if the tab died now, and just before its next checkpoint. */
  unsavedMs: amount,
  unsavedMsMax: amount,
});
export type RunningItem = v.InferOutput<typeof runningItemSchema>;

export const offeredStatesMax = 8;
export const receiptsMax = 500;

/** What this machine did for one job. */
export const receiptSchema = v.strictObject({
  job: jobIdSchema,
  name: text(200),
  submitter: identityIdSchema,
  codeHash: hashSchema,
  /** By this machine's clock, in ms since 1970. */
  firstAt: amount,
  lastAt: amount,
  /** Parts for which results were committed. */
  parts: natural,
  /** Committed items, including failed ones. */
  items: natural,
  failed: natural,
  /** How long workers were busy, regardless of the outcome. */
  cpuMs: amount,
  /** Bytes of committed results. */
  bytes: amount,
  /** How the parts ended. */
  verdicts: v.strictObject({
    finished: natural,
    stopped: natural,
    unloadable: natural,
    died: natural,
    'no-data': natural,
  }),
});
export type Receipt = v.InferOutput<typeof receiptSchema>;

export const statusRunsMax = 64;
/** What one tab is doing for a job. */
const memberStatusSchema = v.strictObject({
  known: v.boolean(),
  /**
   * Whether the job's steward has allocated this tab to it; null if no live steward has decided.
   */
  allocated: v.nullable(v.boolean()),
  claimed: natural,
  /** `phase` is the executor's, or 'throttled'. */
  runs: listOf(
    v.strictObject({ range: rangeSchema, items: natural, finished: natural, phase: text(20) }),
    statusRunsMax,
  ),
  /**
   * Why it is not working on the job: a code from job-exclusions.ts, possibly from a newer version;
   * '' if it is working.
   */
  excludedBy: text(60),
  /** The download that its runs wait for, if none of them has started. */
  loading: v.optional(loadingSchema),
  /** With 'job-memory'. */
  memory: v.optional(v.strictObject({ neededMiB: natural, allowedMiB: natural })),
  /** On request: its latest decisions about the job, oldest first. */
  decisions: v.optional(listOf(loggedDecisionSchema, decisionsPerJobMax)),
});

export const schedulerContract = contract({
  name: 'scheduler',
  operations: {
    /** The submitter requests that the first parts be appended. Replies once they are stored. */
    queueFirstParts: operation(
      'jobs/submit',
      'local',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ parts: natural }),
    ),

    /** What this machine has done, the latest job first. */
    listReceipts: operation(
      'receipts/query',
      'local',
      empty,
      v.strictObject({ receipts: listOf(receiptSchema, receiptsMax) }),
    ),

    /** Sets the team to which this tab contributes; null for none. */
    setTeam: operation(
      'team/replace',
      'local',
      v.strictObject({ mark: v.nullable(teamMarkSchema) }),
      empty,
    ),

    /**
     * A steward notifies a member whether it is allocated to a job. This is only advisory.
     * `declined`: the member does not run it, because of its user's settings or the memory needed.
     */
    allocate: operation(
      'allocations/update',
      'member',
      v.strictObject({ job: jobIdSchema, allocated: v.boolean() }),
      v.strictObject({ declined: v.boolean() }),
    ),

    /** What this group could give to others, or take from them, at the end of a job. */
    getTail: operation('tails/get', 'local', v.strictObject({ job: jobIdSchema }), tailSchema),

    /** Logs a decision that this tab has made as a job's coordinator. */
    logDecision: operation(
      'decisions/insert',
      'local',
      v.strictObject({ job: jobIdSchema, decision: decisionSchema }),
      empty,
    ),

    listRunningItems: operation(
      'items/query',
      'member',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ items: listOf(runningItemSchema, statusRunsMax) }),
    ),
    /**
     * The submitter requests that a running item be moved. Replies as the move begins; `left` is
     * false if it does not run here, or saves no state.
     */
    moveItem: operation(
      'items/delete',
      'member',
      v.strictObject({ job: jobIdSchema, item: natural }),
      v.strictObject({ left: v.boolean() }),
    ),

    // From a tab that is moving an item, to a candidate destination.
    /** Whether it has a free worker for the job. */
    proposeMove: operation(
      'moves/lookup',
      'member',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({ free: v.boolean() }),
    ),
    /**
     * Asks it to load the job's program, and the sender's latest checkpoint of `item`. Replies once
     * it has.
     */
    prepareMove: operation(
      'moves/update',
      'member',
      v.strictObject({ job: jobIdSchema, item: v.optional(natural) }),
      v.strictObject({ ready: v.boolean() }),
    ),

    /** Stops an orphaned run that the job's home does not need. */
    stopOrphan: operation(
      'orphans/delete',
      'local',
      v.strictObject({ record: recordIdSchema }),
      empty,
    ),

    // The states of unfinished items that only the receiver has.
    /** Its local checkpoints of these items, if its upload allowance lets the sender fetch them. */
    listLocalStates: operation(
      'states/query',
      'member',
      v.strictObject({ job: jobIdSchema, range: rangeSchema }),
      v.strictObject({ checkpoints: listOf(checkpointSchema, offeredStatesMax) }),
    ),
    /** Starts the handover of all running items, which keep running. */
    handOverStates: operation('states/submit', 'local', empty, empty),

    // A job's status.
    /** As the receiver sees it. */
    getMemberStatus: operation(
      'standings/get',
      'member',
      v.strictObject({ job: jobIdSchema, withDecisions: v.optional(v.boolean()) }),
      memberStatusSchema,
    ),
    /**
     * Collected from all members and the ledger. `standing` is null for a member that has not
     * replied. Fault: 'not-found'.
     */
    collectJobStatus: operation(
      'standings/query',
      'member',
      v.strictObject({ job: jobIdSchema }),
      v.strictObject({
        state: v.picklist(jobStates),
        items: natural,
        committed: natural,
        failed: natural,
        home: groupIdSchema,
        /**
         * Parts in this group's queue (waiting, claimed), and undecided items that are leased, here
         * or elsewhere.
         */
        waiting: natural,
        claimed: natural,
        lentItems: natural,
        members: listOf(
          v.strictObject({
            peer: peerIdSchema,
            identity: identityIdSchema,
            standing: v.nullable(memberStatusSchema),
          }),
          2 * groupPeersMax,
        ),
      }),
    ),

    getState: operation(
      'state/get',
      'local',
      empty,
      v.strictObject({
        claimed: natural,
        running: natural,
        partsDone: natural,
        itemsDone: natural,
        /** These are among `itemsDone`. */
        itemsFailed: natural,
        cpuMs: amount,
        waitingFor: text(200),
      }),
    ),
  },
  publishes: {
    /** This tab's long runs whose items are not leased to its group. */
    orphans: announcedRunsSchema,
    handOver: handOverSchema,
    /** Whether closing the tab would take much work with it that a handover could save. */
    unsent: v.strictObject({ isMuch: v.boolean() }),
    /** This tab's contribution since it was opened, counted like its receipts. */
    given: v.strictObject({
      parts: natural,
      items: natural,
      cpuMs: amount,
      itemsPerSecond: amount,
      waitingFor: text(200),
    }),
  },
});
