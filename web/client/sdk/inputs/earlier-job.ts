// Finds the job whose results are an input, and waits for its end. Local and remote handles both
// wait here before they take a slot that the earlier job may still need.
import type { ResultsInput } from '../../api/data.ts';
import type { Job, JobActivity } from '../../api/types.ts';
import { badInput, unlessAborted } from '../errors.ts';
import { refuseUnknown } from '../option-names.ts';

/**
 * Checks the options of a results input, and finds the job that it names.
 * @throws LullError 'bad-input' for invalid options; what `find` throws
 */
export async function earlierJobOf<Found>(
  inputs: ResultsInput,
  find: (id: string) => Promise<Found>,
): Promise<Found> {
  refuseUnknown(inputs, ['results', 'failed']);
  const { results, failed = 'refuse' } = inputs;
  if (typeof results !== 'string') throw badInput('"results" must be a job, or its id.');
  if (failed !== 'refuse' && failed !== 'skip')
    throw badInput('With "results", "failed" must be "refuse" or "skip".');
  return find(results);
}

const obstacles: Partial<Record<JobActivity['kind'], string>> = {
  paused: 'It is paused.',
  'awaiting-input': 'It is still open.',
};

export interface Waiter {
  /** The id of the job that takes the results, if it has one yet. */
  readonly id?: string;
  readonly signal?: AbortSignal | undefined;
  /** Receives the reason for the wait, and '' when the wait is over. */
  readonly report?: (message: string) => void;
}

/** Waits until the job whose results are the input has ended. @throws LullError */
export async function waitForEarlierJob(
  inputs: ResultsInput,
  find: (id: string) => Promise<Job>,
  { id, signal, report }: Waiter,
): Promise<void> {
  const earlier = await unlessAborted(earlierJobOf(inputs, find), signal);
  if (earlier.id === id) throw badInput('A job cannot take its own results as input.');
  const explain = () => {
    const obstacle = obstacles[earlier.activity.kind] ?? earlier.reason;
    report?.(`Waiting for the job "${earlier.name}" to end. ${obstacle}`.trim());
  };
  const unsubscribe = earlier.subscribe(explain);
  explain();
  try {
    await unlessAborted(earlier.done, signal);
  } finally {
    unsubscribe();
    report?.('');
  }
}
