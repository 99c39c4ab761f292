// When the primary saves an app's state. Saving compacts the log, but calls wait while the state is copied.
import type { Clock } from '../../platform.ts';
import type { Turn } from '../../protocol/app.ts';

const saveAfterMs = 30_000;
const saveAfterBytes = 4 * 1024 * 1024;
/** With so much in the log, calls are refused until a state is saved. */
const logBytesMax = 64 * 1024 * 1024;
/** Roughly what an entry takes in memory beside its calls. */
const entryBytes = 1_024;
/** Saving takes at most a tenth of the time. */
const restFactor = 9;

export class SavePlan {
  /** Why the last try failed; '' if it did not. */
  problem = '';
  #bytes = 0;
  #dueAt = Infinity;
  #notBefore = 0;

  constructor(private readonly clock: Clock) {}

  get isClean(): boolean {
    return this.#bytes === 0;
  }

  get isLong(): boolean {
    return this.#bytes > saveAfterBytes;
  }

  get isFull(): boolean {
    return this.#bytes > logBytesMax;
  }

  get isDue(): boolean {
    return this.clock.now() >= Math.max(this.#dueAt, this.#notBefore);
  }

  committed(turn: Turn | null): void {
    if (turn === null || turn.kind === 'saved') return;
    this.#bytes += turn.kind === 'calls' ? turn.calls.calls.reduce((sum, { length }) => sum + length, entryBytes) : entryBytes;
    this.#dueAt = Math.min(this.#dueAt, this.clock.now() + (this.#bytes > saveAfterBytes ? 0 : saveAfterMs));
  }

  /** The log has been cut, and these turns are left. */
  cut(left: readonly (Turn | null)[]): void {
    [this.#bytes, this.#dueAt, this.problem] = [0, Infinity, ''];
    for (const turn of left) this.committed(turn);
  }

  /** Nothing is due until the returned function is called, with why it failed if it did. */
  begin(): (problem?: string) => void {
    const beganAt = this.clock.now();
    this.#notBefore = Infinity;
    return (problem) => {
      const now = this.clock.now();
      this.problem = problem === undefined ? '' : `The app's state cannot be saved. ${problem}`;
      this.#notBefore = now + Math.max(restFactor * (now - beganAt), problem === undefined ? 1_000 : saveAfterMs);
    };
  }
}
