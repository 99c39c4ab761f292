// Two tabs of one browser: the first leads the store, and the second has only its memory.
import { expect, test } from 'vitest';
import { memoryStorage } from '../../../platform/memory-storage.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TestNetwork, tripled, tripleIn } from '../testing/test-network.ts';

test('the first tab stores what a second tab receives, so the second may close', async () => {
  const net = await TestNetwork.open('second tab', { groups: 0, size: 2, script: tripleIn(10) });
  const first = await net.join('first', false);
  const second = await net.join('second', false, {
    identityOf: first.name,
    profileRole: 'second',
    storage: () => memoryStorage(seededRandom('second')),
  });
  await net.joined(net.tabs, 0);
  const file = await net.settle(second.lull.put('given to the second'));
  const job = await net.map(20, {}, second);
  await net.eventually(() => job.closable);
  await net.kill([second]);

  expect(await (await net.settle(first.lull.get(file))).text()).toBe('given to the second');
  await net.donate(first);
  const found = await net.settle(first.lull.find(job.id));
  expect(await net.settle(found.values())).toEqual(tripled(20));
});
