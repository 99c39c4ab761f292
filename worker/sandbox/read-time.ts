// The time that reading shared files takes, which counts against no time limit of the code. Only
// the first read of each byte is excused; otherwise code that keeps reading would never time out.
import { FirstReads } from '../../web/protocol/jobs/first-reads.ts';
import type { FileRange } from '../../web/protocol/sandbox/sandbox-types.ts';

/** Bytes that have arrived must still be copied and parsed, as a model is into its session. */
export const parseMsPerMiB = 200;

export class ReadTime {
  readonly #firstReads = new FirstReads();
  /** The new bytes of each pending first read, by its id. */
  readonly #awaited = new Map<number, number>();
  #awaitedSince = 0;
  #excusedMs = 0;

  constructor(private readonly now: () => number) {}

  /** The total so far, with a wait that still lasts. */
  get excusedMs(): number {
    return this.#excusedMs + (this.#awaited.size > 0 ? this.now() - this.#awaitedSince : 0);
  }

  onRequest(id: number, range: FileRange): void {
    const bytes = this.#firstReads.add(range);
    if (bytes === 0) return;
    if (this.#awaited.size === 0) this.#awaitedSince = this.now();
    this.#awaited.set(id, bytes);
  }

  onAnswer(id: number): void {
    const bytes = this.#awaited.get(id);
    if (bytes === undefined) return;
    this.#excusedMs = this.excusedMs + (parseMsPerMiB * bytes) / 2 ** 20;
    this.#awaitedSince = this.now();
    this.#awaited.delete(id);
  }
}
