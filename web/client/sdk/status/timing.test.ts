// Each job loses its time in one way, by construction.
import { expect, test, vi } from 'vitest';
import { sumOf, type TimeUse } from '../../../data/timing/time-uses.ts';
import { scriptedSandbox, type Scripted } from '../../../kernel/testing/scripted-sandbox.ts';
import type { Job } from '../../api/types.ts';
import { TestNetwork } from '../testing/test-network.ts';

const takes = (ms: number) => (): Scripted => ({ ms, value: 0 });
const openGroup = (seed: string, script: (index: number) => Scripted, donors = 3) =>
  TestNetwork.open(seed, { groups: 1, size: donors + 1, script });

async function timingOf(net: TestNetwork, job: Job) {
  await net.settle(job.done);
  const { ms, advice } = await net.settle(job.timing());
  return { ms, advice, share: (use: TimeUse) => ms[use] / sumOf(ms) };
}

test('busy donors compute, and get no advice', async () => {
  const net = await openGroup('busy', takes(100));
  const { ms, share, advice } = await timingOf(net, await net.map(300));
  expect(ms.computing).toBeCloseTo(30_000, -3);
  expect(share('computing')).toBeGreaterThan(0.9);
  expect(advice).toBe('');
});

test('a slow start is named, also after the donor has left', async () => {
  const net = await TestNetwork.open('start-up', { groups: 1, size: 3, viewers: 3 });
  await net.kill(net.tabs.slice(1));
  const sandbox = scriptedSandbox(net.clock, takes(100), { loadMs: 8_000 });
  const donor = await net.join('slow', true, { sandbox });
  const job = await net.map(20);
  await net.settle(job.done);
  await net.kill([donor]);
  const { ms, advice } = await timingOf(net, job);
  expect(ms.startup).toBeCloseTo(8_000, -2);
  expect(advice).toMatch(
    /^Start-up took (7\d|80) % of the donors' time\. Put more items into one job\.$/,
  );
  expect((await net.settle(job.status())).advice).toBe(advice);
});

test('a start-up that is interrupted counts as start-up', async () => {
  const net = await TestNetwork.open('restart', { groups: 1, size: 2, viewers: 2 });
  await net.kill(net.tabs.slice(1));
  const sandbox = scriptedSandbox(net.clock, takes(100), { loadMs: 20_000 });
  const donor = await net.join('slow', true, { sandbox });
  await net.setLimits([donor], { idleAfterSeconds: 2, whenBusy: 'yield' });
  const job = await net.map(1);
  await net.eventually(() => sandbox.opened.length > 0);
  await net.clock.advance(10_000);
  donor.input();
  const { ms } = await timingOf(net, job);
  expect([sandbox.opened.length, ms.lost]).toEqual([2, 0]);
  expect(ms.startup).toBeCloseTo(30_000, -3.5);
});

test('large input is named', async () => {
  const net = await openGroup('transfer', takes(100), 1);
  Object.assign(net.network.settings, { bytesPerMs: 200 });
  const inputs = Array.from({ length: 8 }, (_, n) => new Uint8Array(300_000).fill(n));

  const { advice } = await timingOf(net, await net.map(0, { inputs: { items: inputs } }));
  expect(advice).toMatch(/^Transfers took/);
});

test('a stall is no transfer, also with a large result', async () => {
  const net = await TestNetwork.open('stall', { groups: 1, size: 2, viewers: 2 });
  await net.kill(net.tabs.slice(1));
  const sandbox = scriptedSandbox(net.clock, () => ({ ms: 1_000, value: new Uint8Array(65_536) }));
  const open: typeof sandbox.open = (job, host) =>
    sandbox.open(job, {
      ...host,
      event: (event) =>
        void net.clock.after(event.type === 'ready' ? 0 : 4_000, () => host.event(event)),
    });
  await net.join('overloaded', true, { sandbox: { ...sandbox, open } });
  const { share } = await timingOf(net, await net.map(1));
  expect(share('transfer')).toBeLessThan(0.05);
});

test.each([
  ['short items', 100, 300, false],
  ['an item that is suspended', 30_000, 1, true],
])('a typing owner is named, with %s', async (_, itemMs, items, isPausable) => {
  const net = await TestNetwork.open('typing', {
    groups: 1,
    size: 2,
    script: takes(itemMs),
    start: () => ({ isPausable }),
  });
  const donor = net.tabs[1]!;
  await net.setLimits([donor], { idleAfterSeconds: 15, whenBusy: 'yield' });
  await net.clock.advance(20_000);
  const job = await net.map(items, { limits: { itemMs: 600_000 } });
  await net.clock.advance(10_000);
  for (let keys = 0; keys < 4; keys++) {
    donor.input();
    await net.clock.advance(10_000);
  }
  const { ms, advice } = await timingOf(net, job);
  expect(ms.paused).toBeCloseTo(45_000, -4);
  expect(ms.computing).toBeCloseTo(30_000, -3);
  expect(advice).toMatch(/^Pauses took (5\d|6\d) %/);
});

test('the work of a killed donor is named as lost', async () => {
  const net = await openGroup('killed', takes(60_000), 2);
  const job = await net.map(1, { limits: { itemMs: 600_000 } });
  await net.clock.advance(50_000);
  await net.kill(net.tabs.filter(({ started }) => started.length > 0));
  const { ms, advice } = await timingOf(net, job);
  expect(ms.lost).toBeCloseTo(50_000, -4);
  expect(advice).toMatch(/^Lost work took 4\d %/);
});

test('a resumed item counts the saved work of all its donors, and what was redone', async () => {
  let steps = 0;
  const chain = { steps: 100, stepMs: 1_000, seed: 1, onStep: () => void steps++ };
  const net = await openGroup('resumed', () => chain, 4);
  const job = await net.map(1, { checkpoints: true, limits: { itemMs: 600_000 } });
  for (const killedAt of [28, 56]) {
    await net.eventually(() => steps >= killedAt);
    await net.kill(net.tabs.filter(({ started }) => started.length > 0));
  }
  const { ms } = await timingOf(net, job);
  expect(ms.computing).toBeCloseTo(100_000, -3.5);
  expect(ms.lost).toBeGreaterThan(0);
  expect(ms.lost).toBeLessThanOrEqual((steps - 100) * 1_000);

  const warn = vi.spyOn(console, 'warn');
  await net.settle(job.values());
  expect(warn).not.toHaveBeenCalled();
  warn.mockRestore();
});

test('the account is incomplete while an item runs', async () => {
  const net = await openGroup('running', takes(60_000), 1);
  const job = await net.map(1, { limits: { itemMs: 600_000 } });
  await net.clock.advance(30_000);
  expect((await net.settle(job.timing())).complete).toBe(false);
  await net.settle(job.done);
  expect((await net.settle(job.timing())).complete).toBe(true);
});

test('one long last item is named', async () => {
  const net = await openGroup('tail', (index) => ({ ms: index === 59 ? 40_000 : 500, value: 0 }));
  const { share, advice } = await timingOf(net, await net.map(60));
  expect(share('tail')).toBeGreaterThan(0.4);
  expect(advice).toMatch(/^Waiting for or copying the last items took/);
});

test('a slow producer is named', async () => {
  const net = await openGroup('producer', takes(1_000), 1);
  const job = await net.map(0, { inputs: { items: [0] }, open: true });
  for (let item = 1; item < 6; item++) {
    await net.clock.advance(5_000);
    await net.settle(job.append([item]));
  }
  await net.settle(job.close());
  const { advice } = await timingOf(net, job);
  expect(advice).toMatch(/^Waiting for input took (7\d|8\d) %/);
});

test('quick items of which some fail wait for their retries', async () => {
  const net = await openGroup(
    'failures',
    (index) => (index % 22 === 0 ? { ms: 1, error: 'no' } : { ms: 1, value: 0 }),
    2,
  );
  const { share } = await timingOf(net, await net.map(1_000, { failuresMax: 1_000 }));
  expect(share('retries')).toBeGreaterThan(share('idle'));
});

test('a job that shares its donor names the other', async () => {
  const net = await openGroup('shared', takes(500), 1);
  const [job] = [await net.map(60), await net.map(60, {}, net.tabs[1])];
  expect((await timingOf(net, job)).advice).toMatch(/^Other jobs took/);
});

test("the submitter's own pause is no loss", async () => {
  const net = await openGroup('paused', takes(100), 2);
  const job = await net.map(400);
  await net.clock.advance(5_000);
  await net.settle(job.pause());
  await net.clock.advance(60_000);
  await net.settle(job.resume());
  const { share, advice } = await timingOf(net, job);
  expect([share('computing') > 0.8, advice]).toEqual([true, '']);
});

test('a sharded job is accounted for from its bundles', async () => {
  const net = await TestNetwork.open('sharded', { groups: 2, size: 3, viewers: 6 });
  await net.kill(net.tabs.slice(-1));
  const sandbox = scriptedSandbox(net.clock, takes(500), { loadMs: 20_000 });
  const donor = await net.join('slow', true, { sandbox });
  expect(donor.kernel.self.group()).not.toBe(net.tabs[0]!.kernel.self.group());
  const { ms, advice } = await timingOf(net, await net.map(20));
  expect(ms.computing).toBeCloseTo(10_000, -3);
  expect(advice).toMatch(/^Start-up took/);
});
