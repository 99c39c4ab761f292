// A few seeds that cover the kinds of checked jobs and of outages. `npm run soak -- checked` runs
// many more.
import { expect, test } from 'vitest';
import { soakTest } from '../../harness/soak-test.ts';
import { checkedPlanOf } from './checked-plan.ts';
import { runSharded } from './run.ts';

test.each([
  ['2', ['audited', 'pairs', 'all crash']],
  ['12', ['lanes', 'all crash']],
  ['33', ['flaky', 'all crash']],
])('every job ends correctly with seed %s: %j', async (seed, expected) => {
  const { violations, covered } = await runSharded(seed, {}, checkedPlanOf(seed));
  expect(violations).toEqual([]);
  expect(covered).toEqual(expect.arrayContaining(expected));
});

soakTest('statements agree when only one of a shard’s two bundles has a vote', async () => {
  expect((await runSharded('19', {}, checkedPlanOf('19'))).violations).toEqual([]);
});
