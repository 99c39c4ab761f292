// Feeds an open job from a generator, which it reads only a little ahead of the donors, and of the
// loops that take the results.
import { estimateBytes } from '../../../lib/encoding/estimate-bytes.ts';
import { unsendable } from '../../../lib/encoding/inspect-value.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { appendsPerJobMax } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { ItemStream, Job, Result } from '../../api/types.ts';
import { badInput, LullError, messageOf } from '../errors.ts';
import { deferred } from '../lib/deferred.ts';
import type { Notifier } from '../lib/notifier.ts';
import { snapshot } from '../lib/snapshot.ts';
import { handOver } from './capture-inputs.ts';
import { unsendableItem } from './unsendable-item.ts';

/** The window of unfinished items starts at this size, and grows with the job's speed. */
const windowItemsMin = 16;
/** The scheduler keeps this many parts waiting for each worker. */
const waitingPerRunning = 4;
const windowSeconds = 4;
const windowBytesMax = 256 * 2 ** 20;
const unreadResultsMax = 16;
const stalledLoopMs = 1_000;
/**
 * A job takes a limited number of appends. This many are sent without delay. Each later one must
 * add `growthShare` to the job's items or to its age, so that the appends suffice for the largest
 * and the longest job.
 */
const promptAppendsMax = appendsPerJobMax / 4;
const growthShare = 0.02;
const noticeableDelayMs = 10_000;

/**
 * Whether the input is a stream of items. Collections such as sets are not, because they would have
 * to be copied at the call.
 */
export const isItemStream = (inputs: unknown): inputs is ItemStream =>
  typeof inputs === 'object' &&
  inputs !== null &&
  (Symbol.asyncIterator in inputs || (Symbol.iterator in inputs && 'next' in inputs));

/** A loop over the job's results. */
interface Reader {
  taken: number;
  /** When the loop asked for its next result. It is undefined while its body runs. */
  askedAt: number | undefined;
}

type FedJob = Job & {
  readonly isDisconnected: boolean;
  readonly onNotice: Notifier;
};

export class InputFeed {
  /** Resolves when the job has all of its input or has ended. Rejects if the input fails. */
  readonly finished: Promise<void>;
  /** Whether the job has received every item of the source. */
  isComplete = false;
  #failure: { readonly error: unknown } | undefined;
  #isExhausted = false;
  #isReading = true;
  #read = 0;
  #readBytes = 0;
  #unsent: unknown[] = [];
  #sent = 0;
  readonly #readers = new Set<Reader>();
  #isEndAwaited = false;
  #change: ReturnType<typeof deferred<void>> | undefined;

  /** @param staysOpen the caller closes the job, and may append to it meanwhile */
  constructor(
    private readonly job: FedJob,
    source: ItemStream,
    staysOpen: boolean,
    private readonly clock: Pick<Clock, 'wall' | 'after'>,
  ) {
    const unsubscribe = job.subscribe(() => this.#notify());
    this.finished = this.#run(source, staysOpen).finally(unsubscribe);
    // Loops get the error too, so nobody need handle this rejection.
    this.finished.catch(() => undefined);
  }

  /**
   * Passes on the results of a loop, whose speed then limits that of the source. As in a loop over
   * the source itself, an error of the source follows the results before it, and leaving the loop
   * closes the source.
   */
  async *pace(results: AsyncIterable<Result>): AsyncGenerator<Result, void> {
    const reader: Reader = { taken: 0, askedAt: this.clock.wall() };
    this.#readers.add(reader);
    try {
      for await (const result of results) {
        reader.taken++;
        reader.askedAt = undefined;
        yield result;
        reader.askedAt = this.clock.wall();
        this.#notify();
      }
      if (this.#failure !== undefined) throw this.#failure.error;
    } catch (error) {
      // A failure of the source cancels the job, and is the cause of what its results then throw.
      throw this.#failure === undefined ? error : this.#failure.error;
    } finally {
      this.#readers.delete(reader);
      this.#notify();
      if (this.#readers.size === 0 && !this.isComplete) await this.#cancel();
    }
  }

  /**
   * Stops pacing the source by the loops, because whoever waits for the job's end must not depend
   * on a loop that may never continue.
   */
  ignoreReaders(): void {
    this.#isEndAwaited = true;
    this.#notify();
  }

  async #run(source: ItemStream, staysOpen: boolean): Promise<void> {
    const { job } = this;
    void this.#readAll(source);
    try {
      await job.ready;
      await this.#sendAll();
      if (this.#isExhausted && !this.#isOver) {
        if (!staysOpen) await job.close();
        this.isComplete = true;
      }
    } catch (error) {
      // A caller that closes the job itself wants no further items.
      const isClosed = error instanceof LullError && error.code === 'job-ended';
      if (!isClosed && !this.#isOver) this.#failure ??= { error };
    }
    this.#isReading = false;
    this.#notify();
    if (this.#failure !== undefined) await this.#until(() => this.#decided >= this.#sent);
    if (this.#readers.size === 0) this.#reportIfIncomplete();
    if (this.#failure === undefined) return;
    await this.#cancel();
    throw this.#failure.error;
  }

  #reportIfIncomplete(): void {
    const subject = `The job "${this.job.name}" got only ${this.#sent} items of its generator`;
    if (this.job.isDisconnected && !this.isComplete)
      this.job.onNotice(`${subject} before the connection ended.`);
    else if (this.#failure !== undefined)
      this.job.onNotice(`${subject}, and is cancelled: ${messageOf(this.#failure.error)}`);
  }

  async #cancel(): Promise<void> {
    if (!this.#isOver) await this.job.cancel();
  }

  async #readAll(source: ItemStream): Promise<void> {
    try {
      // A synchronous source is not awaited, because its item could change before it is copied.
      if (Symbol.asyncIterator in source) {
        for await (const item of source) if (!(await this.#add(item))) return;
      } else for (const item of source) if (!(await this.#add(item))) return;
      this.#isExhausted = true;
    } catch (error) {
      if (this.#isReading) this.#failure ??= { error };
    } finally {
      this.#isReading = false;
      this.#notify();
    }
  }

  /** Queues an item. Resolves when the next one is needed, or with false if none is. */
  async #add(item: unknown): Promise<boolean> {
    if (!this.#isReading) return false;
    this.#unsent.push(snapshot(item));
    this.#read++;
    this.#readBytes += estimateBytes(item, windowBytesMax);
    this.#notify();
    if (this.#fill >= 1 || this.#isLoopBehind) await this.#waitForRoom();
    return this.#isReading;
  }

  /** Waits until half of the window is free, because refilling that much at once saves appends. */
  async #waitForRoom(): Promise<void> {
    const mayGoOn = () => !this.#isReading || (this.#fill <= 0.5 && !this.#isLoopBehind);
    while (!mayGoOn()) await this.#sleep(stalledLoopMs, mayGoOn);
  }

  async #sendAll(): Promise<void> {
    const startedAt = this.clock.wall();
    let hasWarned = false;
    for (let appends = 0, sentAt = startedAt; ; appends++, sentAt = this.clock.wall()) {
      await this.#until(() => this.#unsent.length > 0 || !this.#isReading);
      if (this.#isOver || this.#unsent.length === 0) return;
      // Even a wait of no time lets the source yield what it has ready.
      await this.#sleep(0);
      const dueAt = sentAt + growthShare * (sentAt - startedAt);
      const isBatchFull = () => this.#unsent.length >= growthShare * this.#sent || this.#fill >= 1;
      if (appends >= promptAppendsMax && !isBatchFull()) {
        const delayMs = dueAt - this.clock.wall();
        if (delayMs > noticeableDelayMs && !hasWarned) {
          hasWarned = true;
          this.job.onNotice(
            `A job takes ${appendsPerJobMax} appends at most, so the items of this slow generator are sent in ever longer intervals. Use wrap() to send each at once.`,
          );
        }
        await this.#sleep(delayMs, () => !this.#isReading || isBatchFull());
      }
      await this.#send(handOver(this.#unsent.splice(0)));
    }
  }

  async #send(items: readonly unknown[]): Promise<void> {
    try {
      await this.job.append(items);
    } catch (error) {
      const culprit = items.findIndex((item) => unsendable(item) !== undefined);
      if (culprit < 0) throw error;
      // The items before the unsendable one still get their results. The error gives its index in
      // the whole job.
      if (culprit > 0) await this.#send(items.slice(0, culprit));
      throw badInput(unsendableItem([items[culprit]], this.#sent, error as Error));
    }
    this.#sent += items.length;
  }

  /** The share of the window that unfinished items take. */
  get #fill(): number {
    const { running, ratePerSecond } = this.job.progress;
    const ahead = this.#read - this.#decided;
    const items = Math.max(
      windowItemsMin + waitingPerRunning * running + windowSeconds * ratePerSecond,
      2 * growthShare * this.#read,
    );
    return ahead / Math.min(items, (windowBytesMax * this.#read) / this.#readBytes);
  }

  get #decided(): number {
    const { committed, failed, withdrawn = 0 } = this.job.progress;
    return committed + failed + withdrawn;
  }

  /**
   * Whether every loop lags behind the results. One that waits for a slow item does not, and must
   * not leave the donors idle.
   */
  get #isLoopBehind(): boolean {
    if (this.#readers.size === 0 || this.#isEndAwaited) return false;
    const { committed, failed } = this.job.progress;
    const now = this.clock.wall();
    return [...this.#readers].every(
      ({ taken, askedAt = now }) =>
        committed + failed - taken > unreadResultsMax && now - askedAt < stalledLoopMs,
    );
  }

  get #isOver(): boolean {
    return hasEnded(this.job) || this.job.isDisconnected;
  }

  #notify(): void {
    this.#change?.resolve();
    this.#change = undefined;
  }

  /** Waits until the condition holds or the job is over. */
  async #until(condition: () => boolean): Promise<void> {
    while (!condition() && !this.#isOver) await (this.#change ??= deferred()).promise;
    if (this.#isOver) this.#isReading = false;
  }

  async #sleep(ms: number, isCutShort = () => false): Promise<void> {
    let isDue = false;
    const cancel = this.clock.after(Math.max(0, ms), () => {
      isDue = true;
      this.#notify();
    });
    await this.#until(() => isDue || isCutShort());
    cancel();
  }
}
