// What pages must know about the job of a pool or a wrapped function, whose items are calls.
import type { JobSummary } from '../../protocol/contracts/ledger.ts';

/** Only its program can add calls, or make them again. */
export const isJobOfCalls = (summary: JobSummary | undefined): boolean =>
  summary?.manifest.transient === true && summary.manifest.open === true;

/** Whether results have gone to their caller, and are no longer stored. */
export const hasReleasedResults = (summary: JobSummary | undefined): boolean =>
  (summary?.release?.received?.length ?? 0) > 0;
