// The ways to read a job's results, for local and remote handles. Each acknowledges the job once
// its caller has everything, and none ends early without saying so.
import { hasEnded, wasStopped } from '../../../kernel/lib/jobs/terminal-states.ts';
import type {
  EachOptions,
  Job,
  ReduceOptions,
  Result,
  StreamOptions,
  Success,
} from '../../api/types.ts';
import { ItemError, LullError } from '../errors.ts';
import type { InputFeed } from '../inputs/input-feed.ts';
import { asyncDispose } from '../lib/disposal.ts';
import { warnOnConsole, type Notifier } from '../lib/notifier.ts';
import { noticeUnknown, optionNames } from '../option-names.ts';
import { allResults, allValues, foldValues } from './collect.ts';

type Handle = Job & JobResults;

export abstract class JobResults<ReadOptions extends StreamOptions = StreamOptions> {
  onNotice: Notifier = warnOnConsole;
  /** Set if the job's input comes from a generator. */
  feed: InputFeed | undefined;
  /** Set if the job's submission waits for another job. */
  submission: AbortController | undefined;
  /** Whether the handle has lost its connection, and so no longer follows the job. */
  isDisconnected = false;

  /** Yields the stored results, and ends without a word if the job stops. */
  abstract read(options: ReadOptions): AsyncGenerator<Result, void>;

  protected abstract runReduceStep(options: ReduceOptions): Promise<unknown>;

  /** Yields the results to a loop that checks for itself whether it has had them all. */
  protected readQuietly(options: ReadOptions): AsyncGenerator<Result, void> {
    const results = this.read(options);
    return this.feed?.pace(results) ?? results;
  }

  stream(this: Handle, options: StreamOptions = {}): AsyncIterable<Result> {
    noticeUnknown(options, optionNames.stream, this.onNotice);
    const results = this.readQuietly(options);
    return options.warn === false ? results : warningIfShort(this, results, options);
  }

  [Symbol.asyncIterator](this: Handle): AsyncGenerator<Result, void> {
    return acknowledging(this, {});
  }

  asCompleted(this: Handle, options?: Pick<StreamOptions, 'warn'>): AsyncGenerator<Result, void> {
    return acknowledging(this, { ...options, order: 'completed' });
  }

  encodedResults(
    this: Handle,
    order: StreamOptions['order'] = 'input',
  ): AsyncGenerator<Result, void> {
    return acknowledging(this, { order, encoded: true });
  }

  async *each(this: Handle, options: EachOptions = {}): AsyncGenerator<Success, void> {
    noticeUnknown(options, optionNames.each, this.onNotice);
    const { order = 'input', onError = rethrow } = options;
    let received = 0;
    for await (const result of acknowledging(this, { order, warn: false })) {
      // A caller that counts its turns must see nothing past a gap.
      const skipped = result.index - received - (this.progress.withdrawn ?? 0);
      if (order === 'input' && skipped > 0) break;
      received++;
      if ('error' in result) await onError(new ItemError(result.index, result.error));
      else yield result;
    }
    const shortfall = describeShortfall(this, received, order);
    if (shortfall !== undefined) throw new LullError('job-ended', shortfall);
  }

  async results(this: Handle): Promise<Result[]> {
    const results = await allResults(this, undefined, acknowledging(this, { warn: false }));
    warnIfShort(this, results.length, 'input');
    return results;
  }

  /** If an item has failed, the caller gets none of the values. */
  async values(this: Handle): Promise<unknown[]> {
    const values = await allValues(this, undefined, this.stream({ warn: false }));
    acknowledge(this);
    return values;
  }

  reduce<A>(
    this: Handle,
    step: (before: A, value: unknown, index: number) => A,
    initial: A,
  ): Promise<A> {
    return foldValues(this, step, initial, acknowledging(this, { warn: false }));
  }

  async reduced(this: Handle, options: ReduceOptions = {}): Promise<unknown> {
    noticeUnknown(options, optionNames.reduced, this.onNotice);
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

async function* acknowledging(job: Job, options: StreamOptions): AsyncGenerator<Result, void> {
  let received = 0;
  for await (const result of job.stream(options)) {
    yield result;
    received++;
  }
  if (received === job.progress.items) acknowledge(job);
}

async function* warningIfShort(
  job: Handle,
  results: AsyncIterable<Result>,
  { order }: StreamOptions,
): AsyncGenerator<Result, void> {
  let received = 0;
  for await (const result of results) {
    received++;
    yield result;
  }
  warnIfShort(job, received, order);
}

function warnIfShort(job: Handle, received: number, order: StreamOptions['order']): void {
  const shortfall = describeShortfall(job, received, order);
  if (shortfall !== undefined) job.onNotice(`${shortfall} A loop over job.each() throws instead.`);
}

/** Says why a loop has ended with so few results. Returns undefined if it has had them all. */
function describeShortfall(
  job: Handle,
  received: number,
  order: StreamOptions['order'],
): string | undefined {
  const { items, withdrawn = 0 } = job.progress;
  const isStopped = wasStopped(job);
  const total = items - withdrawn;
  // Completion order leaves out the items that were released.
  if (!isStopped && (received >= total || order === 'completed')) return undefined;
  // A job that was still open has stopped early, even if every item so far has its result.
  const expected = received < total && job.feed?.isComplete !== false ? total : `${total} or more`;
  const cause = isStopped
    ? job.reason || (job.state === 'failed' ? 'It has failed.' : 'It was cancelled.')
    : 'It stopped for a while.';
  return `The job "${job.name}" gave only ${received} of ${expected} results. ${cause}`;
}
