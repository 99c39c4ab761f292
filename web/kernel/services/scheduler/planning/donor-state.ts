// What `planDonor` knows of its own tab, and the actions that it can take.
import type { JobId, PeerId, RecordId } from '../../../../lib/ids.ts';
import type { JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { Refusal } from '../selection/eligibility.ts';

export interface OwnPart {
  readonly record: RecordId;
  readonly job: JobSummary;
  readonly phase: 'preparing' | 'queued' | 'running' | 'paused' | 'stopping' | 'committing';
  /** How many items it has, and how many of them have an outcome. */
  readonly items: number;
  readonly finished: number;
  /** How long it has had a core. */
  readonly ranMs: number;
  /** Whether its current item has yielded to another submitter before. */
  readonly wasPreempted: boolean;
  /** Whether it was claimed for a turn, and so not by fair queueing. */
  readonly continuesTurn: boolean;
}

export interface DonorJob {
  readonly summary: JobSummary;
  readonly refusal: Refusal | undefined;
  /** How many of its parts fit in memory; Infinity if the cores run out first. */
  readonly partsMax: number;
  /** False if the job's steward has chosen other members. */
  readonly isAllocated: boolean;
  /** Whether its submitter's latest run here was long. */
  readonly hasLongRuns: boolean;
  /** The age of each of its turns on a core that has yet to repay its interpreter. */
  readonly turnsMs: readonly number[];
  /** Whether a turn has just ended early, because its start has proved to be quick. */
  readonly hasRevokedTurn: boolean;
}

export interface DonorState {
  readonly workers: number;
  /** In the order in which they were claimed. */
  readonly parts: readonly OwnPart[];
  /** The active jobs. */
  readonly jobs: readonly DonorJob[];
  /** False during the pause after a failed claim. */
  readonly mayClaim: boolean;
  /** For each, the job whose turn it continues, if any. */
  readonly claimsInFlight: readonly (JobId | undefined)[];
  /** How long its plans have included a wait. */
  readonly waitedMs: number;
  readonly sinceShedMs: number;
  readonly sinceMoveMs: number;
}

export type DonorAction =
  | {
      readonly kind: 'stop';
      readonly record: RecordId;
      readonly reason: 'disallowed' | 'obsolete' | 'preempted' | 'surplus' | 'memory' | 'shed';
    }
  /** Retains the first `keep` items, and queues the rest in up to `partCount` parts. */
  | {
      readonly kind: 'split';
      readonly record: RecordId;
      readonly keep: number;
      readonly partCount: number;
    }
  /** Moves the running item to the first of `targets` that is free. */
  | { readonly kind: 'move'; readonly record: RecordId; readonly targets: readonly PeerId[] }
  /** Workers are idle, but perhaps only between two parts, or until another donor has shed. */
  | { readonly kind: 'wait' }
  /**
   * Requests one part. `delaysMs`: the jobs, and how long a newly free part is left to others. Fair
   * queueing orders them, after the one whose turn it `continues`.
   */
  | {
      readonly kind: 'claim';
      readonly reason: 'free-worker' | 'ahead';
      readonly delaysMs: ReadonlyMap<JobId, number>;
      readonly continues: JobId | undefined;
    }
  | { readonly kind: 'skip'; readonly job: JobId; readonly reason: 'at-share' | 'unallocated' };

/** Whether stopping it would lose no work. */
export const isUnstarted = ({ phase }: OwnPart): boolean =>
  phase === 'preparing' || phase === 'queued';

export const needsCore = (part: OwnPart): boolean => isUnstarted(part) || part.phase === 'running';

/** How long every core has been running its current part; 0 if one is not. */
export function busyMsOf({ parts, workers }: DonorState): number {
  const times = parts.flatMap(({ phase, ranMs }) => (phase === 'running' ? [ranMs] : []));
  return times.length < Math.max(1, workers) ? 0 : Math.min(...times);
}
