// Collects the values of a job, and describes a job that ended before it had them all.
import { wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { ItemError, LullError } from '../errors.ts';
import { hintAtLogs } from './log-hint.ts';
import type { Job, ReduceOptions, Result } from '../../api/types.ts';

const progressEvery = 1_000;

export const jobEndedError = (job: Pick<Job, 'state' | 'reason'>): LullError =>
  new LullError('job-ended', job.reason || `The job is ${job.state}.`);

/** @throws LullError 'job-ended' with the reason, if the job has failed or was cancelled */
export function throwIfStopped(job: Pick<Job, 'state' | 'reason'>): void {
  if (wasStopped(job)) throw jobEndedError(job);
}

/** For a reader that has had only `received` results when the job ends. */
export function shortfallError(
  job: Pick<Job, 'name' | 'state' | 'reason' | 'activity' | 'progress'>,
  received: number,
  wasOpen = false,
): LullError {
  const { items, withdrawn } = job.progress;
  // A failed job runs again when it is retried, even while its results are being read.
  const cause =
    wasStopped(job) || job.activity.kind === 'input-lost'
      ? jobEndedError(job).message
      : withdrawn
        ? 'The others were withdrawn.'
        : 'It stopped for a while, or the others were released.';
  const expected = wasOpen ? `${items} or more` : items;
  return new LullError(
    'job-ended',
    `The job "${job.name}" gave only ${received} of ${expected} results. ${cause}`,
  );
}

/** @throws LullError 'job-ended' if items were withdrawn, which shifts the positions of the others */
export function throwIfWithdrawn(job: Pick<Job, 'progress'>): void {
  if (job.progress.withdrawn)
    throw new LullError(
      'job-ended',
      'Withdrawn items have no value. Read the others with results().',
    );
}

/**
 * Resolves with the values of `results`, which must be the job's, in input order.
 * @throws AggregateError with an ItemError for each failed item; otherwise what `results` throws
 */
export async function allValues(
  job: Pick<Job, 'id' | 'progress'>,
  results: AsyncIterable<Result>,
  onProgress?: ReduceOptions['onProgress'],
): Promise<unknown[]> {
  const values: unknown[] = [];
  const failures: ItemError[] = [];
  let received = 0;
  try {
    for await (const result of results) {
      if ('error' in result) failures.push(new ItemError(result.index, result.error));
      else {
        hintAtLogs(job, result);
        values.push(result.value);
      }
      received++;
      if (onProgress && (received % progressEvery === 0 || received === job.progress.items))
        onProgress(received, job.progress.items);
    }
  } catch (error) {
    // The failed items say more than the end of the job, which they have probably caused.
    const hasEnded = error instanceof LullError && error.code === 'job-ended';
    if (!hasEnded || failures.length === 0) throw error;
  }
  if (failures.length > 0)
    throw new AggregateError(
      failures,
      `${failures.length} of ${received} items failed. ${failures[0]!.message}`,
    );
  throwIfWithdrawn(job);
  return values;
}
