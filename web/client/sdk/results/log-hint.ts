// Prints a console hint when a job's items have written logs.
import { firstOutputIn } from '../../../protocol/jobs/resume-notice.ts';
import type { Result } from '../../api/types.ts';

const hinted = new WeakSet<object>();

/**
 * Callers that receive bare values would never learn of an item's warnings, so the console points
 * to them, once per job.
 */
export function hintAtLogs(
  job: { readonly id: string },
  { index, logs }: Result,
  remedy = `See "logs" in job.results(), or the job's page.`,
): void {
  if (firstOutputIn(logs) === undefined || hinted.has(job)) return;
  hinted.add(job);
  console.warn(`Lull: item ${index} of job ${job.id} wrote warnings or other output. ${remedy}`);
}
