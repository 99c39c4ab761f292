// Tells an owner that an unfinished job may not be stored until its end. Pure.
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { extendsItself, jobExpiry } from '../../../protocol/jobs/job-life.ts';
import { formatDay } from '../../formatting/date-time.ts';

/** Undefined while the job's date lies ahead, and its estimated end does not exceed that. */
export function expiryWarning(
  job: JobSummary,
  etaSeconds: number | null,
  now: number,
): string | undefined {
  const expiry = jobExpiry(job);
  if (now + (etaSeconds ?? 0) * 1000 < expiry) return undefined;
  const isSoft = job.manifest.softExpiry === true;
  if (expiry <= now)
    return isSoft
      ? 'The job is past its date, and stays only while there is room.'
      : 'The job has expired, and is deleted within a day unless you keep it longer.';
  const day = formatDay(expiry);
  return extendsItself(job, now)
    ? `The job is certain to be kept only until ${day}, before its likely end. An open tab extends it: come back every few days.`
    : `The job expires on ${day}, before its likely end. Keep it longer, or it is lost.`;
}
