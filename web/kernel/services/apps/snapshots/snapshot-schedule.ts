// Decides when the primary takes a snapshot. A snapshot compacts the log, but calls wait while the
// state is copied.
import type { Clock } from '../../../../platform/ports.ts';
import { saveFailureMessage, type AppLogCommand } from '../../../../protocol/app-schemas.ts';

const snapshotAfterMs = 30_000;
const snapshotAfterBytes = 4 * 1024 * 1024;
/** A snapshot that might lose data is postponed until the log reaches this size. */
const postponedBytesMax = 32 * 1024 * 1024;
/** Above this log size, calls are refused until a snapshot succeeds. */
const logBytesMax = 64 * 1024 * 1024;
/** The owner gets a higher limit, to export the data or repair the state. */
const ownerLogBytesMax = 80 * 1024 * 1024;
/** The approximate memory overhead of an entry, beyond its calls. */
const entryBytes = 1_024;
/** Snapshots take at most a tenth of the time. */
const cooldownFactor = 9;

export type SnapshotOutcome = { readonly failure: string } | { readonly postponed: true };

export class SnapshotSchedule {
  /** Why the last attempt failed; '' if it did not. */
  error = '';
  #isPostponed = false;
  #bytes = 0;
  #dueAt = Infinity;
  #notBefore = 0;

  constructor(private readonly clock: Clock) {}

  /** Whether it is worth staying awake for a snapshot. */
  get isPending(): boolean {
    return this.#dueAt < Infinity && this.error === '';
  }

  get mayPostpone(): boolean {
    return this.#bytes <= postponedBytesMax;
  }

  isFull(forOwner: boolean): boolean {
    return this.#bytes > (forOwner ? ownerLogBytesMax : logBytesMax);
  }

  /** `isLogFull`: the log may not grow. */
  isDue(isLogFull: boolean): boolean {
    const isOverdue = this.#isPostponed && !this.mayPostpone;
    return (
      isOverdue ||
      this.clock.now() >= Math.max(isLogFull && this.#bytes > 0 ? 0 : this.#dueAt, this.#notBefore)
    );
  }

  onCommitted(command: AppLogCommand | null): void {
    if (command === null || command.kind === 'saved') return;
    this.#bytes +=
      command.kind === 'calls'
        ? command.calls.calls.reduce((sum, { length }) => sum + length, entryBytes)
        : entryBytes;
    this.#dueAt = Math.min(
      this.#dueAt,
      this.clock.now() +
        (this.#bytes > snapshotAfterBytes && !this.#isPostponed ? 0 : snapshotAfterMs),
    );
  }

  /** The log has been compacted, and these commands remain. */
  onCompacted(remaining: readonly (AppLogCommand | null)[]): void {
    [this.#bytes, this.#dueAt, this.error, this.#isPostponed] = [0, Infinity, '', false];
    for (const command of remaining) this.onCommitted(command);
  }

  /**
   * Nothing is due until the returned function is called, with the outcome if no snapshot was
   * taken.
   */
  begin(): (outcome?: SnapshotOutcome) => void {
    const [beganAt, bytes] = [this.clock.now(), this.#bytes];
    [this.#notBefore, this.#isPostponed] = [Infinity, false];
    return (outcome) => {
      const now = this.clock.now();
      this.error =
        outcome && 'failure' in outcome ? `${saveFailureMessage} ${outcome.failure}` : '';
      this.#notBefore =
        now +
        Math.max(cooldownFactor * (now - beganAt), outcome === undefined ? 1_000 : snapshotAfterMs);
      if (outcome === undefined || 'failure' in outcome) return;
      this.#isPostponed = true;
      if (this.#bytes === bytes) this.#dueAt = Infinity;
    };
  }
}
