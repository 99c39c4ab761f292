// Among one submitter's jobs of equal priority, the small ones run first.
import { expect, test } from 'vitest';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

test.each([
  ['in a network of one group', { groups: 1, size: 3, viewers: 1 }],
  ['if all donors are in another group', { groups: 2, size: 2, viewers: 2 }],
])("a small job overtakes its submitter's older, larger job %s", async (_name, shape) => {
  const net = await TestNetwork.open('overtaking', { ...shape, script: tripleIn(1_000) });
  await net.map(1_000);
  await net.clock.advance(20_000);
  expect(await net.settle((await net.map(10)).values(), 30_000)).toEqual(tripled(10));
});
