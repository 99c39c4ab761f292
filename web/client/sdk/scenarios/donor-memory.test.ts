// All sandboxes of a donor stay within its memory limit. Full kernels on a virtual clock.
import { expect, test } from 'vitest';
import type { Sandbox, SandboxHost } from '../../../platform/ports.ts';
import { listSandbox } from '../../../kernel/testing/list-app-sandbox.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork } from '../testing/test-network.ts';

const MiB = 2 ** 20;
const options = { limits: { itemMs: 3_600_000 } };

const useOf = (knownMiB: number, upperMiB = knownMiB, hasTemporaries = false) => ({
  bytes: knownMiB * MiB,
  bytesMax: upperMiB * MiB,
  hasTemporaries,
});
const done = (ms: number): Scripted => ({ ms, value: 1 });
const growing = (ms: number, sizeMiB: number, next: Scripted): Scripted => ({
  ms,
  grows: useOf(sizeMiB),
  next,
});

/** A donor with eight cores and 2 GiB. `script` receives the number of items started before. */
async function laptop(script: (start: number) => Scripted) {
  const net = await TestNetwork.open('donor memory', { groups: 0 });
  let starts = 0;
  const jobs = scriptedSandbox(net.clock, () => script(starts++));
  const apps = listSandbox(net.clock);
  const appHosts: SandboxHost[] = [];
  const sandbox: Sandbox = {
    warm: () => undefined,
    open(job, host) {
      if (job.app) appHosts.push(host);
      return (job.app ? apps : jobs).open(job, host);
    },
  };
  const user = await net.join('user', false);
  const donor = await net.join('donor', true, { sandbox, cores: 8 });
  await net.setLimits([donor], { cores: 8, memoryMiB: 2_048 });
  const finish = async (items: number) => {
    const beganAt = net.clock.now();
    const job = await net.map(items, options);
    expect(await net.settle(job.values())).toEqual(Array(items).fill(1));
    return net.clock.now() - beganAt;
  };
  return { net, user, donor, jobs, appHosts, finish, starts: () => starts };
}

test('of eight items that grow at once, three run at a time, and later ones are not started in vain', async () => {
  const { jobs, finish, starts } = await laptop(() => growing(1_000, 600, done(10_000)));
  expect(await finish(18)).toBeLessThan(90_000);
  expect(jobs.peakBytes()).toBe(1_800 * MiB);
  expect(starts()).toBeLessThanOrEqual(18 + 6);
});

test('an item waits for memory if that costs less than starting again', async () => {
  const { jobs, finish, starts } = await laptop(() => growing(30_000, 1_200, done(10_000)));
  await finish(2);
  expect([starts(), jobs.peakBytes()]).toEqual([2, 1_200 * MiB]);
});

test('items that wait for each other give up the least work', async () => {
  const { net, starts } = await laptop((start) =>
    growing(0, 900, growing(start === 0 ? 40_000 : 10_000, 1_500, done(1_000))),
  );
  const older = await net.map(1, options);
  await net.clock.advance(25_000);
  const younger = await net.map(1, options);
  await net.clock.advance(22_000);
  expect([older.progress.committed, younger.progress.committed]).toEqual([1, 0]);
  expect(await net.settle(younger.values())).toEqual([1]);
  expect(starts()).toBe(3);
});

test('a job that no donor has the memory for says so, and finishes once one has', async () => {
  const { net, donor, jobs, starts } = await laptop(() => growing(100, 3_000, done(100)));
  const job = await net.map(1, options);
  await net.clock.advance(30_000);
  expect(job.reason).toContain('needs at least 3064 MiB, and they allow at most 2048 MiB');
  expect([starts(), jobs.peakBytes(), job.progress.failed]).toEqual([1, 0, 0]);
  await net.setLimits([donor], { memoryMiB: 4_096 });
  expect(await net.settle(job.values())).toEqual([1]);
});

test.each([
  [false, 1],
  [true, 4],
])(
  'with buffers that may be garbage (confirmed: %s), %i items run at once',
  async (isGarbage, atOnce) => {
    const grows = useOf(10, 5_000, isGarbage);
    const { jobs, finish } = await laptop(() => ({ ms: 100, grows, next: done(10_000) }));
    await finish(4);
    expect(jobs.peakBytes()).toBe(atOnce * 10 * MiB);
  },
);

test('a job makes room for an app, which cannot exceed the limit either', async () => {
  const { net, user, jobs, appHosts } = await laptop(() => growing(0, 1_000, done(600_000)));
  const app = await net.settle(user.lull.host('first'));
  await net.settle(app.call(1));
  await net.map(1, options);
  await net.eventually(() => jobs.peakBytes() > 0);
  await net.settle(new Promise<void>((grant) => appHosts[0]!.grow!(useOf(1_500), grant)));
  expect(jobs.alive()).toBe(0);
  const opened = appHosts.length;
  appHosts[0]!.grow!(useOf(3_000));
  await net.settle(app.call(2).catch(() => undefined));
  expect(appHosts.length).toBeGreaterThan(opened);
});
