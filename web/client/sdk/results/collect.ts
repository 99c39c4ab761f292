// Collects or folds all results of a job. Shared by local and remote job handles.
import { wasStopped } from '../../../kernel/lib/jobs/terminal-states.ts';
import { ItemError, LullError } from '../errors.ts';
import { hintAtLogs } from './log-hint.ts';
import type { Job, ReduceOptions, Result } from '../../api/types.ts';

/**
 * Passes results through, but throws if the job failed without any: a loop would otherwise end as
 * if the job had no items.
 * @throws LullError 'job-ended' with the job's reason
 */
export async function* throwIfFailedEmpty(
  job: Pick<Job, 'state' | 'reason'>,
  results: AsyncIterable<Result>,
): AsyncGenerator<Result, void> {
  let hasResults = false;
  for await (const result of results) {
    hasResults = true;
    yield result;
  }
  if (!hasResults && job.state === 'failed')
    throw new LullError('job-ended', job.reason || 'The job failed.');
}

/** The subset of a job handle that these functions need. */
type ResultSource = Pick<Job, 'id' | 'state' | 'reason' | 'progress'> & AsyncIterable<Result>;

const progressEvery = 1_000;

export const jobEndedError = (job: Pick<Job, 'state' | 'reason'>): LullError =>
  new LullError('job-ended', job.reason || `The job is ${job.state}.`);

/** @throws LullError 'job-ended' with the reason, if the job has failed or was cancelled */
export function throwIfStopped(job: Pick<Job, 'state' | 'reason'>): void {
  if (wasStopped(job)) throw jobEndedError(job);
}

/**
 * The state alone is not enough: a failed job runs again when it is retried, even while its results
 * are being read.
 */
function throwIfIncomplete(job: ResultSource, results: number): void {
  throwIfStopped(job);
  const { items, withdrawn } = job.progress;
  if (withdrawn)
    throw new LullError(
      'job-ended',
      'Withdrawn items have no value. Read the others with results().',
    );
  if (results < items)
    throw new LullError(
      'job-ended',
      `The job stopped before all of its ${items} items had a result.`,
    );
}

/** Resolves with all results in input order. */
export async function allResults(
  job: ResultSource,
  onProgress?: ReduceOptions['onProgress'],
  results: AsyncIterable<Result> = job,
): Promise<Result[]> {
  const all: Result[] = [];
  try {
    for await (const result of results) {
      all.push(result);
      if (onProgress === undefined) continue;
      const { items } = job.progress;
      if (all.length % progressEvery === 0 || all.length === items) onProgress(all.length, items);
    }
  } catch (error) {
    // A job that failed after submission returns the results that it has, even if there are none.
    if (!(error instanceof LullError && error.code === 'job-ended')) throw error;
  }
  return all;
}

/**
 * @throws AggregateError with an ItemError for each failed item; LullError 'job-ended' if the job
 * ended early
 */
export async function allValues(
  job: ResultSource,
  onProgress?: ReduceOptions['onProgress'],
  results?: AsyncIterable<Result>,
): Promise<unknown[]> {
  const all = await allResults(job, onProgress, results);
  const failures = all.flatMap((result) =>
    'error' in result ? [new ItemError(result.index, result.error)] : [],
  );
  if (failures.length > 0)
    throw new AggregateError(
      failures,
      `${failures.length} of ${all.length} items failed. ${failures[0]!.message}`,
    );
  throwIfIncomplete(job, all.length);
  for (const result of all) hintAtLogs(job, result);
  return all.map((result) => ('value' in result ? result.value : undefined));
}

/**
 * In input order.
 * @throws ItemError at the first failed item; LullError 'job-ended' if the job ended early
 */
export async function foldValues<A>(
  job: ResultSource,
  step: (before: A, value: unknown, index: number) => A,
  initial: A,
  results: AsyncIterable<Result> = job,
): Promise<A> {
  let sum = initial;
  let folded = 0;
  for await (const result of results) {
    if ('error' in result) throw new ItemError(result.index, result.error);
    // A step may count its calls, so it sees nothing past a gap.
    if (result.index !== folded) continue;
    hintAtLogs(job, result);
    sum = step(sum, result.value, folded++);
  }
  throwIfIncomplete(job, folded);
  return sum;
}
