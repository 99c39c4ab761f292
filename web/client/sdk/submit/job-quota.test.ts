import { expect, it } from 'vitest';
import { jobsInFlightPerIdentityMax } from '../../../protocol/limits.ts';
import { deferred } from '../lib/deferred.ts';
import { JobQuota } from './job-quota.ts';
import type { JobState } from '../../api/types.ts';

const all = (state: JobState, count: number) => Array.from({ length: count }, () => state);

it('admits concurrent submissions up to the quota, and refuses the rest before any work', async () => {
  const room = new JobQuota(() => all('running', 10));
  const handedOver = deferred<void>();
  let begun = 0;
  const work = () => {
    begun++;
    return handedOver.promise;
  };
  const jobs = Array.from({ length: 10_000 }, () => room.take(work));
  expect(begun).toBe(jobsInFlightPerIdentityMax - 10);
  await expect(jobs.at(-1)).rejects.toMatchObject({
    code: 'overloaded',
    message: expect.stringContaining('at most 700 active jobs'),
  });
  handedOver.resolve();
  await Promise.allSettled(jobs);
  await room.take(work);
});
