// A few seeds that cover every kind of job and of group fault. `npm run soak -- sharded` runs many
// more.
import { expect, test } from 'vitest';
import { runSharded } from './run.ts';

test.each([
  ['5', ['group lost', 'groups cut', 'checked', 'open']],
  ['17', ['group lost', 'groups cut', 'plain', 'checkpoints']],
])('the invariants hold across shards with seed %s: %j', async (seed, expected) => {
  const { violations, covered } = await runSharded(seed);
  expect(violations).toEqual([]);
  expect(covered).toEqual(expect.arrayContaining(expected));
});
