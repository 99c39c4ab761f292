import { expect, test } from 'vitest';
import { sized } from '../../harness/soak-size.ts';
import { compete, iterate, submitSingly } from './workloads.ts';

const seed = 'test';

test.each([
  ['has a donor', [2, 2, 1]],
  ['has no donor', [2, 3]],
])('rounds of a call per core take one call’s time if the caller’s group %s', async (_, cores) => {
  const shape = { seed, groupSize: 2, cores, itemMs: 2_000 };
  const { roundsMs, runsPerCall } = await iterate(shape, 5, 8);
  // The first rounds show that other groups are needed. Two claims may collide in any later one.
  const [, , medianMs] = roundsMs.slice(3).toSorted((a, b) => a - b);
  expect(medianMs).toBeLessThan(2 * shape.itemMs);
  expect(runsPerCall).toBeLessThan(1.1);
});

test('rounds that fit in the caller’s group are not delayed by shards', async () => {
  const { roundsMs } = await iterate(
    { seed, groupSize: 2, cores: [2, 2, 4], itemMs: 2_000 },
    4,
    10,
  );
  expect(Math.max(...roundsMs.slice(1))).toBeLessThan(2_500);
});

test('rounds go on while a donor starts, and use it afterwards', async () => {
  const shape = { seed, groupSize: 24, cores: [1, 1], itemMs: 500, loadMs: [20, 25_000] };
  const { roundsMs } = await iterate(shape, 8, 7);
  expect(Math.max(...roundsMs)).toBeLessThan(12_000);
  expect(roundsMs.at(-1)).toBeLessThan(3_000);
});

test('calls that are submitted singly keep the cores of another group busy', async () => {
  const cores = Array.from({ length: 3 }, () => sized({ ci: 5, soak: 50 }));
  const itemMs = sized({ ci: 15_000, soak: 70_000 });
  const { busyCores } = await submitSingly({ seed, groupSize: 3, cores, itemMs }, itemMs, 15_000);
  expect(busyCores / (3 * cores[0]!)).toBeGreaterThan(0.85);
});

test('students take turns that repay starting Python, and each gets one', async () => {
  const students = sized({
    ci: { submitters: 4, loadMs: 3_000 },
    soak: { submitters: 20, loadMs: 13_000 },
  });
  const cores = sized({ ci: 1, soak: 3 });
  const cycleMs = 6 * students.loadMs * Math.ceil(students.submitters / cores);
  const shape = { seed, groupSize: 24, cores: [cores], itemMs: 1_000, loadMs: students.loadMs };
  const { usefulShare, longestWaitMs } = await compete(shape, students, 1.2 * cycleMs);
  expect(usefulShare).toBeGreaterThan(0.7);
  expect(longestWaitMs).toBeLessThan(cycleMs);
});

test.each([
  ['one group', 24],
  ['several groups', 3],
])('the first pool does not keep all cores of %s for a whole turn', async (_, groupSize) => {
  const shape = { seed, groupSize, cores: [1, 1, 1], itemMs: 1_000, loadMs: 10_000 };
  const { results } = await compete(shape, { submitters: 2, aheadMs: 3_000, open: true }, 35_000);
  expect(Math.min(...results)).toBeGreaterThan(3);
});
