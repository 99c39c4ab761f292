import { expect, test } from 'vitest';
import type { JobSpec } from '../../api/types.ts';
import { TestNetwork, tripled } from '../testing/test-network.ts';

const dayMs = 86_400_000;

/** The job has work left until a donor joins. */
async function neglected(seed: string, options: (now: number) => Partial<JobSpec> = () => ({})) {
  const net = await TestNetwork.open(seed, { groups: 1, size: 3, viewers: 3 });
  const job = await net.map(3, options(net.clock.wall()));
  const pass = async (days: number) => {
    net.clock.skip(days * dayMs);
    await net.clock.advance(600);
  };
  return { net, job, pass };
}

test('an open tab keeps its running job and the job’s files for 220 days', async () => {
  const { net, job, pass } = await neglected('months');
  await net.clock.advance(5_000);
  const [owner] = net.tabs;
  await net.kill([owner!]);
  const { lull } = await net.join(owner!.name, false);
  await net.clock.advance(10_000);
  const seen = await net.settle(net.tabs[0]!.lull.find(job.id));
  for (let day = 0; day < 220; day += 10) {
    // The clock that deletes data distrusts a jump of over a day.
    for (let step = 0; step < 11; step++) await pass(10 / 11);
    // Renewals are at least a minute apart.
    await net.clock.advance(55_000);
    expect(seen.expiresAt).toBeGreaterThan(net.clock.wall() + 5 * dayMs);
  }
  await net.donate(net.tabs[0]!);
  expect(await net.settle((await net.settle(lull.find(job.id))).values())).toEqual(tripled(3));
});

test('a chosen date, and that of a paused job, stay as they are', async () => {
  const { net, job, pass } = await neglected('dates', (now) => ({
    expiresAt: new Date(now + 2 * dayMs),
  }));
  const paused = await net.map(3);
  await net.settle(paused.pause());
  const dates = [job.expiresAt, paused.expiresAt];
  for (let step = 0; step < 11; step++) await pass(0.9);
  expect([job.expiresAt, paused.expiresAt]).toEqual(dates);
  await net.eventually(() => net.tabs[0]!.lull.job(job.id) === undefined);
});
