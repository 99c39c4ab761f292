// Lets a job keep a core until it has repaid starting an interpreter there. Fair queueing decides
// whose turn begins, and charges all of it, so turns change only how often submitters alternate.
import type { JobId, RecordId } from '../../../lib/ids.ts';
import { patienceMs } from '../timing.ts';

/** A turn lasts this many times as long as its start, so a fifth of the time is lost at most. */
const turnPerStart = 5;
/** Whatever the start costs, or pretends to. */
export const turnMsMax = 90_000;

/** A part that has left its core. */
export interface EndedRun {
  readonly record: RecordId;
  readonly job: JobId;
  /** How many items it has finished; 0 if it was cut short. */
  readonly items: number;
  readonly ranMs: number;
}

interface Turn {
  readonly job: JobId;
  /** The part that starts the interpreter. */
  readonly record: RecordId;
  readonly claimedAt: number;
  first?: EndedRun & { readonly startedAt: number };
  /** The time of an item in the parts that follow. */
  itemMs?: number;
}

export class CoreTurns {
  #turns: Turn[] = [];

  /** With a turn on each of the `cores`, it replaces the oldest. */
  begin(job: JobId, record: RecordId, cores: number, now: number): void {
    const lasting = this.#turns.filter((turn) => lasts(turn, now));
    this.#turns = [...lasting, { job, record, claimedAt: now }].slice(-cores);
  }

  onEnded(run: EndedRun, now: number): void {
    const begun = this.#turns.find(({ record, first }) => record === run.record && !first);
    if (begun !== undefined) begun.first = { ...run, startedAt: now - run.ranMs };
    else if (run.items > 0)
      for (const turn of this.#turns.filter(({ job }) => job === run.job))
        turn.itemMs = Math.min(turn.itemMs ?? Infinity, run.ranMs / run.items);
    this.#turns = this.#turns.filter((turn) => lasts(turn, now));
  }

  /** The age of each of the job's turns. */
  agesMsOf(job: JobId, now: number): number[] {
    const turns = this.#turns.filter((turn) => turn.job === job && lasts(turn, now));
    return turns.map(({ claimedAt }) => now - claimedAt);
  }
}

function lasts({ claimedAt, first, itemMs = 0 }: Turn, now: number): boolean {
  // A longer run has its core anyway, and `planShares` decides for how long.
  if (first === undefined) return now - claimedAt < patienceMs;
  // Imports may happen in the first item, so the start is all that later items do not take.
  const startMs = first.ranMs - first.items * itemMs;
  return first.items > 0 && now - first.startedAt < Math.min(turnPerStart * startMs, turnMsMax);
}
