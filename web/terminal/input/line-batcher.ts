// Reads lines from a file or a pipe in the background, and returns them in batches.
import { LineReader } from '../../data/text/split-lines.ts';
import { UsageError } from '../commands/definition.ts';
import { messageOf } from '../../client/sdk/errors.ts';

/** Per batch. Further input stays in the pipe, which blocks its writer. */
const linesMax = 50_000;
const charsMax = 8 * 1024 * 1024;

export interface LineBatch {
  readonly lines: readonly string[];
  /** The input has ended. */
  readonly last: boolean;
}

export class LineBatcher {
  /** About how much of the source the batches so far cover. */
  takenBytes = 0;
  #readBytes = 0;
  #lines: string[] = [];
  #chars = 0;
  #lineCount = 0;
  #ended = false;
  #failure: unknown;
  #onData: () => void = () => undefined;
  #onDrain: () => void = () => undefined;

  /**
   * @param isText Takes each line literally. Otherwise each line must be JSON, and blank lines are
   * skipped.
   */
  constructor(
    source: AsyncIterable<Uint8Array>,
    private readonly isText: boolean,
  ) {
    this.#readAll(source).catch((error: unknown) => {
      this.#failure = error;
      this.#ended = true;
      this.#onData();
    });
  }

  /**
   * Returns the buffered lines once `settled` resolves, or earlier if the input ends or the batch
   * is full. Only the last batch can be empty.
   * @throws UsageError for a line that is not valid JSON; any error of the source
   */
  async take(settled: Promise<void>): Promise<LineBatch> {
    const wait = { over: false };
    void settled.then(() => {
      wait.over = true;
      this.#onData();
    });
    while (!this.#ended && !this.#isFull() && !(wait.over && this.#lines.length > 0))
      await new Promise<void>((resolve) => (this.#onData = resolve));
    if (this.#failure !== undefined) throw this.#failure;
    const batch = { lines: this.#lines, last: this.#ended };
    this.takenBytes = this.#readBytes;
    this.#lines = [];
    this.#chars = 0;
    this.#onDrain();
    return batch;
  }

  #isFull(): boolean {
    return this.#lines.length >= linesMax || this.#chars >= charsMax;
  }

  async #readAll(source: AsyncIterable<Uint8Array>): Promise<void> {
    const reader = new LineReader();
    for await (const chunk of source) {
      this.#readBytes += chunk.length;
      for (const line of reader.push(chunk)) this.#add(line);
      this.#onData();
      while (this.#isFull()) await new Promise<void>((resolve) => (this.#onDrain = resolve));
    }
    for (const line of reader.end()) this.#add(line);
    this.#ended = true;
    this.#onData();
  }

  #add(line: string): void {
    this.#lineCount++;
    if (!this.isText) {
      if (line.trim() === '') return;
      try {
        JSON.parse(line);
      } catch (error) {
        throw new UsageError(
          `Line ${this.#lineCount} is not valid JSON (${messageOf(error)}). Use --lines for plain text, or --table for a CSV.`,
        );
      }
    }
    this.#lines.push(line);
    this.#chars += line.length;
  }
}

/**
 * How long to collect lines for the next batch, `elapsedMs` after the first. A job accepts 2 000
 * appends: at one per second, and later one per 150th of the elapsed time, they outlast a job's
 * maximum lifetime.
 */
export const batchIntervalMs = (elapsedMs: number): number => Math.max(1_000, elapsedMs / 150);
