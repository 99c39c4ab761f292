// The end of a job, on donors of different speeds.
import { expect, test } from 'vitest';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { TestNetwork, tripled } from '../testing/test-network.ts';

/** A submitter, and a donor for each of these item times. */
function networkOf(seed: string, itemSeconds: readonly number[]): Promise<TestNetwork> {
  const itemMs = new Map(itemSeconds.map((seconds, n) => [`tab ${n + 1}`, 1_000 * seconds]));
  return TestNetwork.open(seed, {
    groups: 1,
    size: itemSeconds.length + 1,
    script: (index, tab) => ({ ms: itemMs.get(tab)!, value: 3 * index }),
  });
}

test.each(['a', 'b', 'c'])('the fastest idle donor repeats a straggler (seed %s)', async (seed) => {
  // All but the slowest are idle after about 100 s, and its second item would end at 140 s.
  const net = await networkOf(seed, [20, 50, 50, 50, 70]);
  const job = await net.map(13);
  expect(await net.settle(job.values(), 130_000)).toEqual(tripled(13));
  expect(net.tabs[1]!.started.at(-1)).toBe(net.tabs[5]!.started[1]);
  expect(net.runs).toBe(14);
  const [item, slowest] = [net.tabs[1]!.started.at(-1), nameOf(net.tabs[5]!.kernel.self.identity)];
  expect((await net.settle(job.status())).decisions!.map(({ message }) => message)).toContainEqual(
    expect.stringContaining(`a copy of item ${item}: an idle worker is faster than ${slowest}`),
  );
});

test('equal donors repeat nothing', async () => {
  const net = await networkOf('equal', [10, 10, 10, 10]);
  const job = await net.map(9);
  expect(await net.settle(job.values())).toEqual(tripled(9));
  expect(net.runs).toBe(9);
});

test('an idle donor repeats a straggler of another group', async () => {
  const net = await TestNetwork.open('outpaced', {
    groups: 2,
    size: 2,
    script: (index, tab) => ({ ms: tab === 'tab 1' ? 60_000 : 20_000, value: 3 * index }),
  });
  // The fast donors are idle after about 70 s, and the slow one's second item would end at 120 s.
  const job = await net.map(8);
  expect(await net.settle(job.values(), 110_000)).toEqual(tripled(8));
  expect(net.runs).toBe(9);
});
