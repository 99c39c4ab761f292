// Reads the first results of the job that is the form's input, for its preview and its trial.
import type { Job } from '../../../client/api/types.ts';
import { withoutEffects } from '../../../data/text/json/without-effects.ts';
import { describeSkipped } from '../../../data/text/describe-skipped.ts';
import { subtract } from '../../../lib/collections/range-list.ts';
import { hasEnded, wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { previewedMax, type PreviewedResult } from './results-preview.tsx';

/**
 * Returns an ended job's first results. Python values stay encoded, so that a trial gets their
 * types.
 * @throws Error with a user-facing message
 */
export async function firstResults(job: Job): Promise<PreviewedResult[]> {
  if (!hasEnded(job)) throw new Error(`${job.name} has not ended yet.`);
  const first: PreviewedResult[] = [];
  for await (const result of job.stream({ encoded: true, partial: true })) {
    if ('value' in result) first.push({ index: result.index, value: withoutEffects(result.value) });
    if (first.length >= Math.min(previewedMax, job.progress.committed)) break;
  }
  return first;
}

export async function notesOnSkipped(job: Job): Promise<string[]> {
  const { items, committed } = job.progress;
  if (committed === items && !wasStopped(job)) return [];
  const succeeded = (await job.overview()).spans.filter(({ state }) => state === 'committed');
  const skipped = subtract(
    [[0, items]],
    succeeded.map(({ range }) => range),
  );
  return [describeSkipped(job, skipped)];
}
