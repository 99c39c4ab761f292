import { expect, test } from 'vitest';
import { TestGroup } from '../../../kernel/testing/test-group.ts';
import { lullOf } from '../testing/lull-of.ts';

test('sequential calls all resolve in an adaptive job, even once donors are trusted alone', async () => {
  const group = new TestGroup({
    seed: 'checked calls',
    script: (index) => ({ ms: 50, value: index * index }),
  });
  const peers = [];
  for (const name of ['submitter', 'a', 'b', 'c']) peers.push(await group.start(name));
  for (const donor of peers.slice(1)) await group.donate(donor);
  await group.joined(peers, 3);
  const lull = lullOf(group, peers[0]!);
  const square = lull.wrap((n: number) => n * n, { redundancy: 'adaptive' });
  const waits: number[] = [];
  for (let n = 0; n < 40; n++) {
    const began = group.clock.now();
    expect(await group.clock.finish(square(n))).toBe(n * n);
    waits.push(group.clock.now() - began);
  }
  expect(Math.max(...waits)).toBeLessThan(2_000);
});
