// A job that is spread over several groups behaves like one in a single group.
import { expect, test } from 'vitest';
import { soakTest } from '../../../../../e2e/harness/soak-test.ts';
import { sized } from '../../../../../e2e/harness/soak-size.ts';
import { chainResultOf } from '../../../../kernel/testing/scripted-sandbox.ts';
import { TestNetwork, tripled, tripleIn } from '../../testing/test-network.ts';

test('every donor of seven groups computes one job, and each group reads its results', async () => {
  const items = sized({ ci: 130, soak: 260 });
  const net = await TestNetwork.open('spread', { groups: 7, size: 2 });
  const job = await net.map(items);
  await net.settle(job.done, 130_000);
  expect(net.tabs.slice(1).filter(({ started }) => started.length < items / 18)).toHaveLength(0);
  expect(net.runs).toBeLessThan(items + 10);
  for (const { lull } of net.tabs)
    expect(
      await net.settle(
        lull.find(job.id).then((found) => found.values()),
        20_000,
      ),
    ).toEqual(tripled(items));
});

test('a small job stays in its group', async () => {
  const net = await TestNetwork.open('small', { script: tripleIn(500) });
  expect(await net.settle((await net.map(40)).values(), 14_000)).toEqual(tripled(40));
  expect(net.tabs.filter(({ started }) => started.length > 0).map(({ name }) => name)).toEqual([
    'tab 1',
    'tab 2',
  ]);
});

test('long items run in parallel on all donors', async () => {
  const net = await TestNetwork.open('long', { script: tripleIn(100_000) });
  const job = await net.map(11, { limits: { itemMs: 200_000 } });
  expect(await net.settle(job.values(), 125_000)).toEqual(tripled(11));
});

test('an open job whose home has no donors takes appends', async () => {
  const net = await TestNetwork.open('append', { groups: 3, viewers: 3, script: tripleIn(1_000) });
  const job = await net.map(30, { open: true });
  await net.eventually(() => job.progress.committed === 30, 30_000);
  await net.settle(job.append(Array.from({ length: 40 }, (_, n) => 30 + n)));
  await net.settle(job.append({ range: [70, 71] }));
  await net.settle(job.close());
  expect(await net.settle(job.values(), 40_000)).toEqual(tripled(71));
});

test('pause delivers what is finished and stops all groups; resume and cancel reach them too', async () => {
  const net = await TestNetwork.open('pause');
  const job = await net.map(2_000);
  await net.eventually(() => net.runs > 80);
  const startsAfter = async (change: Promise<void>) => {
    await net.settle(change);
    await net.clock.advance(5_000);
    const before = net.runs;
    await net.clock.advance(30_000);
    return net.runs - before;
  };
  expect(await startsAfter(job.pause())).toBe(0);
  expect(job.progress.committed).toBeGreaterThanOrEqual(net.runs - 13);
  expect(await startsAfter(job.resume())).toBeGreaterThan(55);
  expect(await startsAfter(job.cancel())).toBe(0);
});

test('failed items are reported as such, and a retry computes them again', async () => {
  const items = sized({ ci: 70, soak: 140 });
  let isBroken = true;
  const script = (index: number) =>
    isBroken && index % 7 === 3 ? { ms: 100, error: 'no luck' } : { ms: 2_000, value: 3 * index };
  const net = await TestNetwork.open('retry', { viewers: 3, script });
  const job = await net.map(items);
  const results = await net.settle(job.results());
  expect(
    results.map((result) => ('error' in result ? result.error.message : result.value)),
  ).toEqual(tripled(items).map((value, index) => (index % 7 === 3 ? 'no luck' : value)));
  isBroken = false;
  await net.settle(job.retry());
  expect(await net.settle(job.values())).toEqual(tripled(items));
});

test('a group in which everything fails cannot fail an item', async () => {
  const items = sized({ ci: 100, soak: 200 });
  const script = (index: number, tab: string) =>
    /tab [345]$/.test(tab) ? { ms: 100, error: 'sabotage' } : { ms: 3_000, value: 3 * index };
  const net = await TestNetwork.open('saboteurs', { script });
  expect(await net.settle((await net.map(items)).values())).toEqual(tripled(items));
  expect(net.tabs[4]!.started).not.toEqual([]);
});

test.each(sized<(2 | 'adaptive')[]>({ ci: ['adaptive'], soak: [2, 'adaptive'] }))(
  'with redundancy %s a liar in another group is outvoted',
  async (redundancy) => {
    const items = sized({ ci: 80, soak: 150 });
    const script = (index: number, tab: string) => ({
      ms: 2_000,
      value: tab === 'tab 5' ? -1 : 3 * index,
    });
    const net = await TestNetwork.open('checked', { groups: 3, size: 4, script });
    const results = await net.settle((await net.map(items, { redundancy })).results());
    expect(results.map((result) => 'value' in result && result.value)).toEqual(tripled(items));
    expect(results.filter(({ checked }) => checked === 'agreed').length).toBeGreaterThan(
      items - 10,
    );
    expect(net.tabs.slice(1).filter(({ started }) => started.length === 0)).toHaveLength(0);
  },
);

test('an item continues from its checkpoint in another group', async () => {
  let steps = 0;
  const chain = { steps: 120, stepMs: 1_000, seed: 7, onStep: () => void steps++ };
  const net = await TestNetwork.open('checkpoints', { groups: 3, viewers: 3, script: () => chain });
  const job = await net.map(1, { checkpoints: true, limits: { itemMs: 300_000 } });
  await net.eventually(() => steps > 80);
  const first = net.inGroups(
    net.tabs.find(({ started }) => started.length > 0)!.kernel.self.group(),
  );
  await net.settle(Promise.all(first.map(({ lull }) => lull.donate(false))));
  expect(await net.settle(job.values())).toEqual([chainResultOf(chain)]);
  expect(steps).toBeLessThan(135);
});

soakTest('two submitters share the network equally, and a small job overtakes them', async () => {
  const net = await TestNetwork.open('fair');
  const [first, second] = [await net.map(5_000), await net.map(5_000, {}, net.tabs[6])];
  await net.clock.advance(sized({ ci: 120_000, soak: 240_000 }));
  expect(await net.settle((await net.map(2)).values(), 30_000)).toEqual(tripled(2));
  await net.settle(Promise.all([first.pause(), second.pause()]));
  await net.clock.advance(8_000);
  for (const { progress } of [first, second])
    expect(progress.committed / net.runs).toBeGreaterThan(0.42);
});

test("a job is not starved by another submitter's long items", async () => {
  const net = await TestNetwork.open('long turns', {
    groups: 2,
    size: 2,
    viewers: 2,
    script: tripleIn(200_000),
  });
  const limits = { itemMs: 600_000 };
  await net.map(500, { limits });
  await net.clock.advance(20_000);
  const second = await net.map(2, { limits }, net.tabs[1]);
  expect(await net.settle(second.values(), 620_000)).toEqual(tripled(2));
});

soakTest("a higher priority takes the network from its submitter's other job", async () => {
  const net = await TestNetwork.open('priority');
  await net.map(5_000);
  const urgent = await net.map(220);
  await net.clock.advance(20_000);
  await net.settle(urgent.setPriority(1));
  expect(await net.settle(urgent.values(), 150_000)).toEqual(tripled(220));
});
