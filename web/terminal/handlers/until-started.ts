import type { Job } from '../../client/api/types.ts';

/** Resolves when the job is ready, or has results although its input is still being uploaded. */
export async function untilStarted(job: Job): Promise<void> {
  let unsubscribe = () => {};
  const hasResults = new Promise<void>((resolve) => {
    const check = () => job.progress.committed > 0 && resolve();
    unsubscribe = job.subscribe(check);
    check();
  });
  await Promise.race([job.ready, hasResults]).finally(unsubscribe);
}
