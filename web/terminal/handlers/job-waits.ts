// Waits for the stages of a job, and bounds the calls that precede an exit.
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job } from '../../client/api/types.ts';
import { LullError } from '../../client/sdk/errors.ts';
import { wasStopped } from '../../protocol/jobs/terminal-states.ts';

/** How long cancelling or pausing a job may take before the process exits anyway. */
const finalCallMsMax = 5_000;

/** Whether `work` succeeded within the time. */
export const succeedsInTime = (work: Promise<unknown>, ms = finalCallMsMax): Promise<boolean> =>
  Promise.race([work.then(() => true), sleep(ms, false, { ref: false })]).catch(() => false);

/** Resolves when `holds` does, or settles with `other`. */
async function until(job: Job, holds: () => boolean, other: Promise<unknown>): Promise<void> {
  let unsubscribe = () => {};
  const held = new Promise<void>((resolve) => {
    const check = () => holds() && resolve();
    unsubscribe = job.subscribe(check);
    check();
  });
  await Promise.race([other, held]).finally(unsubscribe);
}

/** Resolves when the job is ready, or has results although its input is still being uploaded. */
export const untilStarted = (job: Job): Promise<void> =>
  until(job, () => job.progress.committed > 0, job.ready);

/**
 * Resolves when other peers store the job, or it was stopped.
 * @throws LullError if the connection is closed, or the job expires or is deleted
 */
export async function untilClosable(job: Job, closed: Promise<void>): Promise<void> {
  const lost = closed.then(() => job.overview());
  await until(job, () => job.closable || wasStopped(job) || job.activity.kind === 'removed', lost);
  if (job.activity.kind === 'removed') throw new LullError('not-found', job.reason);
}
