// Names a job's largest loss of time, and its remedy. Every client shows this text as it is. Pure.
import type { TimeAccount } from './time-account.ts';
import { sumOf, type TimeUse } from './time-uses.ts';

const shareMin = 0.25;
/** Nobody changes a job to save less than this. */
const delayMsMin = 2_000;
/** Until then, a running job's figures say more about its start than about the job. */
const runningMsMin = 60_000;

/** Idle time without a known cause has no remedy. */
type Loss = Exclude<TimeUse, 'computing' | 'idle'>;

const losses: Readonly<Record<Loss, readonly [subject: string, remedy: string]>> = {
  startup: ['Start-up', 'Put more items into one job.'],
  transfer: ['Transfers', 'Send and return less data, or compute more for each item.'],
  paused: ['Pauses', 'Invite donors whose machines have nothing else to do.'],
  lost: ['Lost work', 'Split long items, or save checkpoints.'],
  retries: ['Retrying failed items', 'Fix them, or catch their errors.'],
  otherJobs: ['Other jobs', 'Run fewer jobs at once, or invite more donors.'],
  input: ['Waiting for input', 'Submit items sooner, or more of them at a time.'],
  tail: ['Waiting for or copying the last items', 'Split the longest items, or put them first.'],
};
const poolRemedy = 'Keep one pool open, or give it more items.';

export function adviceOf(
  { totals, spanMs }: Pick<TimeAccount, 'totals' | 'spanMs'>,
  { isAtRest, isPool }: { readonly isAtRest: boolean; readonly isPool: boolean },
): string {
  const loss = (Object.keys(losses) as Loss[]).reduce((a, b) => (totals[b] > totals[a] ? b : a));
  const share = totals[loss] / Math.max(1, sumOf(totals));
  if (share < shareMin || share * spanMs < delayMsMin || (!isAtRest && spanMs < runningMsMin))
    return '';
  const [subject, remedy] = losses[loss];
  const percent = Math.min(99, Math.round(100 * share));
  return `${subject} took ${percent} % of the donors' time. ${loss === 'startup' && isPool ? poolRemedy : remedy}`;
}
