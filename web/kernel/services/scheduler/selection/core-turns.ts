// Lets a job keep a core until it has repaid starting an interpreter there. Fair queueing decides
// whose turn begins, and charges all of it, so turns change only how often submitters alternate.
import type { JobId, RecordId } from '../../../../lib/ids.ts';
import { patienceMs } from '../timing.ts';

/**
 * A turn lasts this many times as long as its interpreter's start, so a fifth of the time is lost
 * at most.
 */
const turnPerStart = 5;
/** No turn lasts longer than this, whatever its start costs or pretends to cost. */
export const turnMsMax = 90_000;
/** A core's next part may begin this long before the end of its last one is reported. */
const handoverMs = 500;

/** A part that has or had a core. */
export interface TimedRun {
  readonly record: RecordId;
  readonly job: JobId;
  /** How many items the part has finished, or 0 if it was cut short. */
  readonly items: number;
  readonly ranMs: number;
}

interface Turn {
  readonly job: JobId;
  /** The part that starts the interpreter. */
  readonly record: RecordId;
  readonly claimedAt: number;
  first?: TimedRun & { readonly startedAt: number };
  /** The time of an item in the parts that follow. */
  itemMs?: number;
  /** Whether the second part has shown, before its end, that the start was quick. */
  isRevoked?: true;
}

export class CoreTurns {
  #turns: Turn[] = [];

  /** Begins a turn. If each of the `cores` already has one, it replaces the oldest. */
  begin(job: JobId, record: RecordId, cores: number, now: number): void {
    const lasting = this.#turns.filter((turn) => lasts(turn, now));
    this.#turns = [...lasting, { job, record, claimedAt: now }].slice(-cores);
  }

  onEnded(run: TimedRun, now: number): void {
    const begun = this.#turns.find(({ record, first }) => record === run.record && !first);
    if (begun !== undefined) begun.first = { ...run, startedAt: now - run.ranMs };
    else if (run.items > 0)
      for (const turn of this.#turns.filter(({ job }) => job === run.job))
        turn.itemMs = Math.min(turn.itemMs ?? Infinity, run.ranMs / run.items);
    this.#turns = this.#turns.filter((turn) => lasts(turn, now));
  }

  /**
   * Revokes a turn once a run's progress shows that its start was quick. A running item takes at
   * least as long as it has so far, unless its part begins a turn. That can end a turn before its
   * third part starts, which has been claimed ahead by then.
   */
  onProgress(run: TimedRun, now: number): void {
    if (this.#turns.some(({ record }) => record === run.record)) return;
    for (const turn of this.#turns) {
      const { job, first } = turn;
      if (job !== run.job || first === undefined || turn.itemMs !== undefined) continue;
      // An older run is on another core, where it may be starting an interpreter.
      if (now - run.ranMs < first.startedAt + first.ranMs - handoverMs) continue;
      if (lasts(turn, now) && !lasts({ ...turn, itemMs: run.ranMs / (run.items + 1) }, now))
        turn.isRevoked = true;
    }
  }

  hasRevoked(job: JobId): boolean {
    return this.#turns.some((turn) => turn.job === job && turn.isRevoked);
  }

  /** The age of each of the job's turns. */
  agesMsOf(job: JobId, now: number): number[] {
    const turns = this.#turns.filter((turn) => turn.job === job && lasts(turn, now));
    return turns.map(({ claimedAt }) => now - claimedAt);
  }
}

function lasts({ claimedAt, first, itemMs = 0, isRevoked }: Turn, now: number): boolean {
  if (isRevoked) return false;
  // A longer run has its core anyway, and `planShares` decides for how long.
  if (first === undefined) return now - claimedAt < patienceMs;
  // Imports may happen in the first item, so the start is all that later items do not take.
  const startMs = first.ranMs - first.items * itemMs;
  return first.items > 0 && now - first.startedAt < Math.min(turnPerStart * startMs, turnMsMax);
}
