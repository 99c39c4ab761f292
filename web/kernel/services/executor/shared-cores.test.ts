import { expect, test } from 'vitest';
import type { JobId } from '../../../lib/ids.ts';
import { someJob } from '../../testing/fake-jobs.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { SharedCores } from './shared-cores.ts';

function oneCore(shareOfTime: number, running: JobId[]) {
  const clock = new VirtualClock();
  const cores: SharedCores = new SharedCores(clock, {
    running: () => running,
    isWaiting: () => true,
    preempt: () => {
      running.pop();
      clock.after(0, () => cores.schedule());
    },
    changed: () => cores.schedule(),
  });
  cores.limit(1, shareOfTime);
  return { clock, cores };
}

test("rests a core after a run, for as long as the donor's share of time requires", async () => {
  const { clock, cores } = oneCore(25, []);
  cores.vacate(100, 150);
  cores.schedule();
  await clock.advance(249);
  expect(cores.forJobs).toBe(0);
  await clock.advance(1);
  expect(cores.forJobs).toBe(1);
});

test('gives an app the last core after a growing grace period, and then jobs have their turn', async () => {
  const { clock, cores } = oneCore(100, [someJob]);
  cores.backOff(someJob);
  void cores.acquire(0);
  await clock.advance(3_999);
  expect(cores.leased).toBe(0);
  await clock.advance(1);
  expect([cores.leased, cores.forJobs]).toEqual([1, 0]);
  void cores.acquire(1);
  cores.release(0);
  expect([cores.leased, cores.forJobs]).toEqual([0, 1]);
});
