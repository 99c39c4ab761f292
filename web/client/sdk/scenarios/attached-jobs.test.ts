import { expect, test } from 'vitest';
import { sized } from '../../../../e2e/harness/soak-size.ts';
import { TabClock } from '../../../kernel/testing/tab-clock.ts';
import { lullOf } from '../testing/lull-of.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

const workersIn = (net: TestNetwork) =>
  net.tabs.reduce((sum, { lull }) => sum + lull.metrics().running.length, 0);

async function expectNoRuns(net: TestNetwork, forMs = 60_000) {
  const before = net.runs;
  await net.clock.advance(forMs);
  expect({ runs: net.runs - before, workers: workersIn(net) }).toEqual({ runs: 0, workers: 0 });
}

test.each([
  { groups: 1, itemMs: 500_000 },
  { groups: sized({ ci: 2, soak: 3 }), itemMs: 20_000 },
])(
  'donors in $groups group(s) drop the calls of $itemMs ms of a program that was killed',
  async ({ groups, itemMs }) => {
    const net = await TestNetwork.open('killed', { groups, script: tripleIn(itemMs) });
    const job = await net.map(5_000, { open: true, transient: true });
    await net.settle(job.attach());
    await net.clock.advance(120_000);
    expect(net.tabs.slice(1).filter(({ started }) => started.length === 0)).toEqual([]);
    expect(job.state).not.toBe('paused');
    await net.kill([net.tabs[0]!]);
    await net.clock.advance(90_000);
    await expectNoRuns(net);
    expect(await net.settle(net.tabs[0]!.lull.find(job.id))).toMatchObject({
      state: 'paused',
      reason: expect.stringContaining('its program has stopped responding'),
    });
  },
);

test.each([4, 1])(
  "a newcomer lists a dead program's job as paused as soon as others do (groups of %i)",
  async (size) => {
    const net = await TestNetwork.open('listed', { groups: 0, size });
    const program = await net.join('program', false);
    const store = await net.join('store', false, { profileRole: 'store' });
    await net.clock.advance(10_000);
    const job = await net.map(2, { open: true }, program);
    await net.settle(job.attach());
    const watched = await net.settle(store.lull.find(job.id));
    await net.clock.advance(20_000);
    await net.kill([program]);
    for (const state of ['queued', 'paused']) {
      await net.clock.advance(state === 'paused' ? 60_000 : 0);
      const newcomer = await net.join(`before ${state}`, false, { identityOf: 'program' });
      await net.clock.advance(10_000);
      const [listed] = await net.settle(newcomer.lull.findJobs());
      expect([watched.state, listed!.state]).toEqual([state, state]);
    }
  },
);

test('a job that is not attached goes on without its program', async () => {
  const net = await TestNetwork.open('detached', { groups: 1 });
  const job = await net.map(60);
  await net.kill([net.tabs[0]!]);
  const found = await net.settle(net.tabs[0]!.lull.find(job.id));
  expect(await net.settle(found.values())).toEqual(tripled(60));
});

test('a donor that comes later leaves the job alone, until its submitter resumes it', async () => {
  const net = await TestNetwork.open('later', { groups: 1, size: 4 });
  const job = await net.map(60);
  await net.settle(job.attach());
  await net.clock.advance(10_000);
  await net.kill([net.tabs[0]!, net.tabs[1]!]);
  await net.clock.advance(300_000);
  await net.join('newcomer', true);
  await net.clock.advance(10_000);
  await expectNoRuns(net);
  const again = await net.settle((await net.join('tab 0', false)).lull.find(job.id));
  await net.settle(again.resume());
  expect(await net.settle(again.values())).toEqual(tripled(60));
});

test('after its program has slept, a job continues, and no finished item runs again', async () => {
  const net = await TestNetwork.open('asleep', { groups: 1, size: 4 });
  await net.kill([net.tabs[0]!]);
  const clock = new TabClock(net.clock);
  const peer = await net.start('laptop', { clock });
  const laptop = { ...peer, started: [], lull: lullOf({ clock }, peer) };
  await net.clock.advance(10_000);
  const job = await net.map(100, {}, laptop);
  await net.settle(job.attach());
  await net.clock.advance(20_000);
  clock.sleep();
  net.network.freeze(peer.kernel.self.peer);
  net.directory.suspend(peer.kernel.self.peer);
  await net.clock.advance(90_000);
  await expectNoRuns(net, 600_000);
  const found = await net.settle(net.tabs[0]!.lull.find(job.id));
  const finished = (await net.settle(found.peek(0, 100))).map(({ index }) => index);
  for (const { started } of net.tabs) started.length = 0;
  clock.thaw();
  net.network.thaw(peer.kernel.self.peer);
  net.directory.resume(peer.kernel.self.peer);
  expect(await net.settle(job.values())).toEqual(tripled(100));
  expect(finished.length).toBeGreaterThan(30);
  const later = net.tabs.flatMap(({ started }) => started);
  expect(later.filter((index) => finished.includes(index))).toEqual([]);
});

test('a viewer in another group sees the job running for as long as its program does', async () => {
  const net = await TestNetwork.open('viewer', { groups: 2, script: tripleIn(30_000) });
  await net.kill([net.tabs.at(-1)!]);
  const job = await net.map(5_000);
  await net.settle(job.attach());
  const seen = await net.settle((await net.join('viewer', false)).lull.find(job.id));
  const states = new Set<string>();
  for (let second = 0; second < 200; second++, await net.clock.advance(1_000))
    states.add(seen.state);
  expect(states).not.toContain('paused');
});
