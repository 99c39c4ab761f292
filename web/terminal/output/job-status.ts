// A job's status as the command line and the gateway report it.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job, JobDecision, JobSnapshot, Lull } from '../../client/api/types.ts';
import { snapshotOf } from '../../client/sdk/jobs/job-snapshot.ts';
import { describeActivity } from '../../data/text/describe-activity.ts';

export interface JobStatusReport extends Omit<JobSnapshot, 'notes' | 'noteKinds'> {
  /** Members of the group besides this process. */
  readonly others: number;
  /** Notes on the input table; absent if there are none. */
  readonly notes?: readonly string[];
  readonly noteKinds?: readonly (JobSnapshot['noteKinds'][number] | 'sole-copy')[];
  /** Only in the status of a single job, and only if there is any. */
  readonly advice?: string;
}

/** Nothing waits longer for advice. The next request finds what has arrived meanwhile. */
const adviceMsMax = 2_000;

/** The job's largest loss of time and its remedy; '' if there is none. */
export const adviceFor = (job: Job): Promise<string> =>
  Promise.race([
    job.timing().then(({ advice }) => advice),
    sleep(adviceMsMax, '', { ref: false }),
  ]).catch(() => '');

export const countOtherPeers = (net: Pick<Lull, 'peers'>): number =>
  net.peers().filter(({ self }) => !self).length;

export function jobStatusReportOf(job: Job, net: Pick<Lull, 'peers'>): JobStatusReport {
  const { notes, noteKinds, ...snapshot } = snapshotOf(job);
  return {
    ...snapshot,
    others: countOtherPeers(net),
    ...(notes.length > 0 && { notes, noteKinds }),
  };
}

/** Adds input that the job has not been given yet to the total of its upload. */
export function withBacklog(status: JobStatusReport, bytes = 0): JobStatusReport {
  if (status.activity.kind !== 'uploading') return status;
  const activity = { ...status.activity, totalBytes: status.activity.totalBytes + bytes };
  return { ...status, activity, reason: describeActivity(activity) };
}

/** What `lull status` prints. `lull jobs` leaves out the decisions, which take a poll of the group. */
export function statusLine(
  job: Job,
  net: Pick<Lull, 'peers'>,
  decisions?: readonly JobDecision[],
): string {
  const { others: _, closable: __, ...status } = jobStatusReportOf(job, net);
  return `${JSON.stringify({ ...status, decisions })}\n`;
}

/** Swedish dates are in ISO order, in the local time zone. */
export const localTime = (ms: number): string =>
  new Date(ms).toLocaleString('sv', { dateStyle: 'short', timeStyle: 'short' });
