// The ways to read a job's results, for local and remote handles. Each acknowledges the job once
// its caller has everything.
import type { Job, ReduceOptions, Result, StreamOptions } from '../../api/types.ts';
import { allResults, allValues, foldValues } from './collect.ts';
import { noticeUnknown, optionNames } from '../option-names.ts';

export abstract class JobResults {
  abstract stream(options?: StreamOptions): AsyncIterable<Result>;

  [Symbol.asyncIterator](this: Job): AsyncGenerator<Result, void> {
    return acknowledging(this, {});
  }

  asCompleted(this: Job): AsyncGenerator<Result, void> {
    return acknowledging(this, { order: 'completed' });
  }

  encodedResults(this: Job, order: StreamOptions['order'] = 'input'): AsyncGenerator<Result, void> {
    return acknowledging(this, { order, encoded: true });
  }

  results(this: Job): Promise<Result[]> {
    return allResults(this);
  }

  /** If an item has failed, the caller gets none of the values. */
  async values(this: Job): Promise<unknown[]> {
    const values = await allValues(this, undefined, this.stream());
    acknowledge(this);
    return values;
  }

  reduce<A>(
    this: Job,
    step: (before: A, value: unknown, index: number) => A,
    initial: A,
  ): Promise<A> {
    return foldValues(this, step, initial);
  }

  async reduced(this: Job & JobResults, options: ReduceOptions = {}): Promise<unknown> {
    noticeUnknown(options, optionNames.reduced);
    const value = await this.runReduceStep(options);
    if (options.acknowledge !== false) acknowledge(this);
    return value;
  }

  protected abstract runReduceStep(options: ReduceOptions): Promise<unknown>;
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
