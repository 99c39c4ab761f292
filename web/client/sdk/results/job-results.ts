// The ways to read a job's results, for local and remote handles. They are all made of `stream`, and
// acknowledge the job once their caller has everything.
import { withoutBookkeeping } from '../../../data/values/python/calls.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import type {
  EachOptions,
  Job,
  PartialOption,
  ReduceOptions,
  Result,
  StreamOptions,
  Success,
} from '../../api/types.ts';
import { checkItemRange } from '../argument-checks.ts';
import { ItemError } from '../errors.ts';
import type { InputFeed } from '../inputs/input-feed.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';
import { refuseUnknown, optionNames } from '../option-names.ts';
import { allValues, throwIfWithdrawn } from './collect.ts';
import { guardValue } from './failed-result.ts';
import { hintAtLogs } from './log-hint.ts';

type Handle = Job & JobResults;

export abstract class JobResults {
  onNotice: Notifier = warnOnConsole;
  /** Set if the job's input comes from a generator. */
  feed: InputFeed | undefined;
  /** Set if the job's submission waits for another job. */
  submission: AbortController | undefined;
  /** Whether the handle has lost its connection, and so no longer follows the job. */
  isDisconnected = false;
  /** May replace a result before the caller gets it. */
  screen = (result: Result): Result => result;

  /** Yields the results that exist, and then throws if any are missing, unless `partial` is set. */
  protected abstract read(options: StreamOptions): AsyncGenerator<Result, void>;

  /** Resolves with the results of a range of items that are available now. */
  abstract readAvailable(from: number, max: number): Promise<Result[]>;

  protected abstract runReduceStep(options: ReduceOptions): Promise<unknown>;

  async peek(from: number, max: number): Promise<Result[]> {
    checkItemRange(from, max);
    return (await this.readAvailable(from, max)).map((result) => guardValue(this.screen(result)));
  }

  async *stream(options: StreamOptions = {}): AsyncGenerator<Result, void> {
    refuseUnknown(options, optionNames.stream);
    const results = this.read(options);
    for await (const result of this.feed?.pace(results) ?? results)
      yield guardValue(this.screen(result));
  }

  [Symbol.asyncIterator](this: Handle): AsyncGenerator<Result, void> {
    return acknowledging(this, {});
  }

  asCompleted(this: Handle, options?: PartialOption): AsyncGenerator<Result, void> {
    return acknowledging(this, { ...options, order: 'completed' });
  }

  encodedResults(
    this: Handle,
    order: StreamOptions['order'] = 'input',
  ): AsyncGenerator<Result, void> {
    return acknowledging(this, { order, encoded: true });
  }

  async *each(this: Handle, options: EachOptions = {}): AsyncGenerator<Success, void> {
    refuseUnknown(options, optionNames.each);
    const { order = 'input', onError = rethrow } = options;
    let received = 0;
    for await (const result of acknowledging(this, { order })) {
      // A caller that counts its turns must see nothing past a gap, which ends in an error.
      const skipped = result.index - received;
      const isPastGap = order === 'input' && skipped > (this.progress.withdrawn ?? 0);
      // A failed item may still throw there, because it is the likely cause of the gap.
      if (isPastGap && ('value' in result || onError !== rethrow)) continue;
      received++;
      if ('error' in result) await onError(new ItemError(result.index, result.error));
      else yield result;
    }
  }

  async results(this: Handle, options: PartialOption = {}): Promise<Result[]> {
    const results: Result[] = [];
    for await (const result of acknowledging(this, { partial: options.partial === true }))
      results.push(result);
    return results;
  }

  /** If an item has failed, the caller gets none of the values. */
  async values(this: Handle): Promise<unknown[]> {
    const values = await allValues(this, bare(this.stream()));
    acknowledge(this);
    return values;
  }

  async reduce<A>(
    this: Handle,
    step: (before: A, value: unknown, index: number) => A,
    initial: A,
  ): Promise<A> {
    let sum = initial;
    for await (const result of this.each()) {
      hintAtLogs(this, result);
      sum = step(sum, result.value, result.index);
    }
    throwIfWithdrawn(this);
    return sum;
  }

  async reduced(this: Handle, options: ReduceOptions = {}): Promise<unknown> {
    refuseUnknown(options, optionNames.reduced);
    const value = await this.runReduceStep(options);
    if (options.acknowledge !== false) acknowledge(this);
    return value;
  }

  async [asyncDispose](this: Handle): Promise<void> {
    if (hasEnded(this) || this.isDisconnected) return;
    // A job whose submission fails has ended too, and its reader reports why.
    await this.cancel().catch((error: unknown) => {
      if (!hasEnded(this)) throw error;
    });
  }

  /** Ends a submission that waits for another job. Resolves with false if it is too late for that. */
  protected async abortSubmission(this: Handle): Promise<boolean> {
    if (this.state !== 'uploading') return false;
    this.submission?.abort();
    return this.ready.then(
      () => false,
      () => true,
    );
  }
}

function rethrow(error: ItemError): never {
  throw error;
}

/** The caller does not wait for this. If it fails, the job merely stays until it expires. */
const acknowledge = (job: Job): void => void job.acknowledge().catch(() => undefined);

/** A Python item's report on the files that it used is meant only for its submitter's client. */
async function* bare(results: AsyncIterable<Result>): AsyncGenerator<Result, void> {
  for await (const result of results)
    yield 'value' in result ? { ...result, value: withoutBookkeeping(result.value) } : result;
}

async function* acknowledging(job: Job, options: StreamOptions): AsyncGenerator<Result, void> {
  let received = 0;
  const results = job.stream(options);
  for await (const result of options.encoded ? results : bare(results)) {
    yield result;
    received++;
  }
  if (received === job.progress.items) acknowledge(job);
}
