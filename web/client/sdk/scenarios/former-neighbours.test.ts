import { expect, test } from 'vitest';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { TestNetwork } from '../testing/test-network.ts';

test('no group appears cut off when new groups replace its neighbours', async () => {
  const net = await TestNetwork.open('growing', { groups: 5, size: 1 });
  const cutOff = new Set<string>();
  for (const { kernel } of net.tabs)
    kernel.bus.watch(groupsContract, 'view', ({ neighbours }) => {
      for (const { name, up, heardMsAgo } of neighbours)
        if (!up && heardMsAgo !== null) cutOff.add(name);
    });
  for (let n = 0; n < 4; n++) {
    await net.join(`newcomer ${n}`, true);
    await net.clock.advance(30_000);
  }
  expect([...cutOff]).toEqual([]);
});
