// Implements job.move(): asks the donor that runs an item to release it, so that another resumes
// from its checkpoint.
import type { JobId } from '../../../lib/ids.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';

/** False if the item is not running or saves no state. */
export async function moveItem(bus: Bus, job: JobId, item: number): Promise<boolean> {
  const { members } = valueOf(
    await bus.ask(schedulerContract.collectJobStatus, { job }),
    'The members could not be queried',
  ).body;
  const running = members.filter(({ standing }) =>
    standing?.runs.some(({ range: [first, end] }) => first <= item && item < end),
  );
  const replies = await Promise.all(
    running.map(({ peer }) => bus.ask(schedulerContract.moveItem, { job, item }, { peer })),
  );
  return replies.some((reply) => reply.ok && reply.value.body.left);
}
