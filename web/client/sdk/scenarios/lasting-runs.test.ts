// A started run goes on, and is not repeated, whatever happens to other tabs or to its group.
import { describe, expect, test } from 'vitest';
import { recordId, type JobId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { executorContract } from '../../../protocol/contracts/executor.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import { TestNetwork, tripled, tripleIn, type Tab } from '../testing/test-network.ts';
import type { JobSpec } from '../../api/types.ts';

const itemMs = 50_000;
const limits = { itemMs: 3_600_000 };
const pausable = () => ({ isPausable: true });

/** Starts a job on donors of one core, and lets its first items run for a while. */
async function start(
  seed: string,
  shape: { groups: number; size: number },
  items: number,
  options: Partial<JobSpec> = {},
) {
  const net = await TestNetwork.open(seed, { ...shape, script: tripleIn(itemMs), start: pausable });
  const donors = net.tabs.slice(1);
  const job = await net.map(items, { limits, ...options });
  await net.clock.advance(20_000);
  const finish = async () => expect(await net.settle(job.values())).toEqual(tripled(items));
  return { net, donors, job, finish };
}

const startsOf = (tabs: readonly Tab[], item: number) =>
  tabs.flatMap(({ started }) => started).filter((index) => index === item).length;

describe('when all holders of its record are replaced', () => {
  test.each([1, 2])(
    'a run with redundancy %i counts, and newcomers leave it alone',
    async (redundancy) => {
      const { net, donors, finish } = await start('holders', { groups: 1, size: 4 }, 3, {
        redundancy,
      });
      const item = donors[0]!.started[0]!;
      await net.kill(donors.slice(1));
      for (const name of ['ann', 'bob']) await net.join(name, true);
      await finish();
      expect(startsOf(net.tabs, item)).toBe(redundancy);
      expect(startsOf([donors[0]!], item)).toBe(1);
    },
  );

  test('a run stops when its job is cancelled', async () => {
    const { net, donors, job } = await start('cancel', { groups: 1, size: 4 }, 3);
    await net.kill(donors.slice(1));
    await net.clock.advance(30_000);
    expect(await runsOn(donors[0]!)).toContain('running');
    await net.settle(job.cancel());
    await net.clock.advance(2_000);
    expect(await runsOn(donors[0]!)).toEqual([]);
  });
});

describe.each([
  ['the only holder of its record', 1],
  ['one of five holders', 5],
])('when a long item’s donor is %s', (_, holders) => {
  test.each(['closes', 'goes silent'])('and %s, an idle donor goes on within 3 s', async (how) => {
    const script = tripleIn(itemMs);
    const net = await TestNetwork.open('takeover', { groups: 0, size: 24, script });
    for (let n = 0; n <= holders; n++) await net.join(`tab ${n}`, n > 0);
    await net.joined(net.tabs, holders);
    await net.map(1, { limits });
    await net.join('newcomer', true);
    await net.clock.advance(10_000);
    const owner = net.tabs.find(({ started }) => started.length > 0)!;
    if (how === 'closes') void owner.kernel.stop();
    else net.network.crash(owner.kernel.self.peer);
    await net.clock.advance(3_000);
    expect(net.runs).toBe(2);
  });
});

describe('when groups change', () => {
  test.each([
    { change: 'split', groups: 1, size: 6, redundancy: 1 },
    { change: 'split', groups: 1, size: 6, redundancy: 2 },
    { change: 'split', groups: 2, size: 4, redundancy: 1 },
    { change: 'merge', groups: 2, size: 3, redundancy: 1 },
  ])(
    'no item starts again after a $change of $groups groups, with redundancy $redundancy',
    async ({ change, redundancy, ...shape }) => {
      const { net, donors, finish } = await start(change, shape, shape.groups * shape.size + 2, {
        redundancy,
      });
      const running = donors.flatMap(({ started }) => started.slice(-1));
      expect(running).toHaveLength(donors.length);
      const before = running.map((item) => startsOf(donors, item));
      const groups = [...net.directory.membersByGroup().keys()];
      if (change === 'merge') net.directory.merge(groups[1]!, groups[0]!);
      else net.directory.split(groups.at(-1)!);
      await finish();
      expect(running.map((item) => startsOf(donors, item))).toEqual(
        before.map((starts) => starts + redundancy - 1),
      );
    },
  );
});

describe.each([
  { groups: 1, size: 3 },
  { groups: 2, size: 2 },
])('a paused item in $groups groups', (shape) => {
  test('stays with its donor while others have work', async () => {
    const { net, donors, finish } = await start('stays', shape, 8);
    const item = donors[0]!.started.at(-1)!;
    await pressKey(net, donors[0]!, 40);
    await finish();
    expect(startsOf(donors, item)).toBe(1);
  });

  test('goes to a donor with nothing else to do', async () => {
    const { net, donors, finish } = await start('goes', shape, 3);
    await pressKey(net, donors[0]!, 1_800);
    await finish();
    await net.eventually(async () => (await runsOn(donors[0]!)).length === 0, 5_000);
  });
});

test('neither a second core nor a newcomer repeats an item that was queued thrice', async () => {
  const net = await TestNetwork.open('twice', { groups: 1, viewers: 3, script: tripleIn(20_000) });
  const job = await net.map(1);
  const copy = () =>
    net.tabs[0]!.kernel.bus.ask(queueContract.appendParts, {
      job: job.id as JobId,
      round: 0,
      ranges: [[0, 1]],
    });
  for (let copies = 0; copies < 2; copies++) unwrap(await net.settle(copy()));
  await net.donate(net.tabs[1]!, 2);
  await net.clock.advance(8_000);
  await net.kill([net.tabs[2]!]);
  await net.join('tab 2', true);
  expect(await net.settle(job.values())).toEqual([0]);
  expect(net.runs).toBe(1);
});

test('a paused part gives up all its items but the current one', async () => {
  const script = (index: number) => ({ ms: index === 150 ? 30_000 : 10, value: 3 * index });
  const net = await TestNetwork.open('gives up', {
    groups: 1,
    viewers: 2,
    script,
    start: pausable,
  });
  const [other, donor] = [net.tabs[1]!, net.tabs[2]!];
  const job = await net.map(300, { limits });
  await net.eventually(() => donor.started.includes(150));
  await net.clock.advance(10_000);
  await pressKey(net, donor, 1_800);
  await net.donate(other);
  expect(await net.settle(job.values())).toEqual(tripled(300));
  expect(other.started.at(-1)).toBe(150);
  expect(net.runs).toBe(301);
});

test('a part whose items turn out to be long commits them as it goes', async () => {
  const script = (index: number) => ({ ms: index >= 150 ? 40_000 : 10, value: 3 * index });
  const net = await TestNetwork.open('as it goes', { groups: 1, size: 2, script });
  const job = await net.map(300, { limits });
  await net.eventually(() => net.tabs[1]!.started.includes(152));
  expect(job.progress.committed).toBeGreaterThan(150);
});

test('a member that only pretends to run all items delays the job, but cannot stop it', async () => {
  const net = await TestNetwork.open('pretender', { groups: 1, script: tripleIn(500) });
  const job = await net.map(100, { limits: { itemMs: 1_000 } });
  const { bus } = net.tabs[0]!.kernel;
  let names = 0;
  await net.eventually(() => {
    const record = recordId(String(names++ >> 5).padStart(64, '0'));
    void bus.ask(queueContract.announceRuns, {
      runs: [{ record, job: job.id as JobId, range: [0, 100], round: 0, isPaused: false }],
    });
    return job.state === 'done';
  });
  expect(await net.settle(job.values())).toEqual(tripled(100));
});

async function runsOn({ kernel }: Tab) {
  const { running } = unwrap(await kernel.bus.ask(executorContract.listRuns, {})).body;
  return running.map(({ phase }) => phase);
}

async function pressKey(net: TestNetwork, donor: Tab, idleAfterSeconds: number) {
  await net.setLimits([donor], { idleAfterSeconds, whenBusy: 'yield' });
  donor.input();
  await net.clock.advance(1_000);
  expect(await runsOn(donor)).toEqual(['paused']);
}
