// Puts a job's activity into words, as its `reason`. Released clients compare these messages, so
// they must not change.
import { replacedLinkMessage } from '../../lib/identity/invite-link.ts';
import {
  noStorageMessage,
  type DelayCause,
  type FailureCause,
  type JobActivity,
  type Loading,
  type MemoryShortfall,
  type WaitCause,
} from '../../protocol/jobs/activity.ts';
import { formatDurationLong } from '../../protocol/jobs/format-duration.ts';
import { formatTransfer } from './format.ts';

/** '' if the job's state says it all. */
export function describeActivity(activity: JobActivity): string {
  switch (activity.kind) {
    case 'running':
    case 'paused':
    case 'ended':
      return '';
    case 'preparing':
    case 'suspended':
    case 'removed':
    case 'unknown':
      return activity.message;
    case 'uploading':
      return `Uploading ${formatTransfer(activity)}.${activity.isBehind ? ' Donors await it.' : ''}`;
    case 'downloading': {
      const what = activity.what ?? (activity.isPartial && 'the results so far');
      return `Downloading ${what ? `${what}: ` : ''}${formatTransfer(activity)}.`;
    }
    case 'loading':
      return `A donor is loading ${describeLoading(activity)}.`;
    case 'awaiting-input':
      return 'Waits for more input.';
    case 'auditing':
      return "The audit is running: the submitter's machine is recomputing a sample of the results.";
    case 'input-lost':
      return 'Input appended in this tab was too late: another tab closed the job first.';
    case 'waiting':
      return describeWait(activity);
    case 'delayed':
      return describeDelay(activity);
    case 'failed':
      return describeFailure(activity);
  }
}

/** 'the runtime: 3 MB of 21 MB at 200 kB/s, about 90 s left'. */
export const describeLoading = (loading: Loading): string =>
  `${loading.what === 'runtime' ? 'the runtime' : loading.what}: ${formatTransfer(loading)}`;

function describeWait(wait: WaitCause): string {
  switch (wait.cause) {
    case 'no-donor':
      return 'Waiting for a donor to join.';
    case 'no-idle-donor':
      return 'Waiting for an idle donor: all machines are in use or paused.';
    case 'no-server':
      return 'No donor is running the job. The server is unreachable, so no other group can join it.';
    case 'no-storage':
      return noStorageMessage;
    case 'no-ledger':
      return "Waiting for a group that has the job's ledger.";
    case 'unclaimed':
      return `No donor is running the job.${wait.constraints.length > 0 ? ` Donors report: ${wait.constraints.join('; ')}.` : ''}${wait.memory ? describeShortfall(wait.memory) : ''}`;
    case 'too-few-donors':
      return `Waiting for more donors: ${wait.quorum} in one group must agree on each result, and no group has more than ${wait.largestGroup}. To accept unchecked results, submit the job with redundancy: 1.`;
    case 'silent-home':
      return `Waiting for group ${wait.group}, which coordinates the job and does not respond.`;
    case 'silent-leaseholder':
      return `Waiting for group ${wait.group}, which has items of the job and does not respond.`;
    case 'refused':
      return wait.message;
    case 'unreachable':
      return `Other tabs are online, but cannot be reached. ${wait.message}`;
    case 'ledger-full':
      return `${wait.message} The job waits until older jobs expire or are deleted with \`lull delete\`.`;
    case 'last-checks':
      return 'The last results are waiting for another donor to check them.';
    case 'audit':
      return "The results are waiting for their audit, which runs only on the submitter's own machine: in a donating tab, or in the Chromium that the terminal, Node and Python start for it.";
    case 'offline-results':
      return 'Some results cannot be read until the browsers that store them are back online.';
    case 'evictable-results':
      return 'Some results are not online, and may have been removed to make room. Their stores get a moment to return.';
    case 'no-caller':
      return 'Paused, because its program has stopped responding. It continues when that returns.';
    case 'slow-submission':
      return 'Still submitting: the input is large, or this machine or its peers are overloaded.';
    case 'link-replaced':
      return replacedLinkMessage;
    case 'site-upgraded':
      return 'The site has been upgraded, and its donors are leaving this version. Reload the page or restart the program, and find the job by its id.';
  }
}

const describeShortfall = ({ neededMiB, allowedMiB }: MemoryShortfall) =>
  ` The job needs at least ${neededMiB} MiB, and they allow at most ${allowedMiB} MiB.`;

function describeDelay(delay: DelayCause): string {
  switch (delay.cause) {
    case 'rounding':
      return 'Results differ in the last digits. If no donor is faulty, submit the job with a tolerance, or unchecked, with redundancy: 1.';
    case 'comparator':
      return `Results could not be compared. ${delay.message}`;
    case 'tie':
      return `Some results differ and need another donor to break the tie. ${unsteadyAdvice}`;
    case 'ledger-share':
      return "A donor has used up its share of the job's ledger, so others must finish it.";
    case 'item-timeout':
      return `Item ${delay.item} seems to need more than its time limit of ${delay.itemMs / 1_000} s, and is being retried. To allow more, submit it with a higher limit: limits={"itemMs": ...} or --item-seconds.`;
    case 'interruptions':
      return `Item ${delay.item} takes longer than donors stay idle: it was interrupted ${delay.times} times, after up to ${Math.max(1, Math.round(delay.ranMs / 1_000))} s. Split it into smaller items, or use task.checkpoint.`;
    case 'no-checkpoints':
      return delay.message;
  }
}

/** Follows the statement that donors' results differ. */
export const unsteadyAdvice =
  'Either a donor is faulty, or the function is nondeterministic: it may return a measured duration or the time, ' +
  'or depend on earlier items, as through a random generator outside it. To accept unchecked results, submit the job with redundancy: 1.';

function describeFailure(failure: FailureCause): string {
  switch (failure.cause) {
    case 'submission':
    case 'refused':
      return failure.message;
    case 'unloadable':
      return `The code cannot be loaded: ${failure.message}`.slice(0, 2_000);
    case 'failed-items':
      return `${failure.failed} ${failure.failed === 1 ? 'item' : 'items'} failed; this job allows ${failure.failuresMax}.`;
    case 'time-limit':
      return `The job reached its processor time limit of ${formatDurationLong(failure.totalMs)}.`;
    case 'nondeterminism': {
      const cause = failure.disagreement ? describeDelay(failure.disagreement) : unsteadyAdvice;
      return `Donors got different results for ${failure.items} items. ${cause}`;
    }
    case 'audit-mismatch':
      return `The audit failed ${failure.times} times, last at item ${failure.item}. Donors are lying, or the function is nondeterministic. To accept unchecked results, submit the job with redundancy: 1.`;
  }
}
