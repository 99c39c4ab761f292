import { expect, test } from 'vitest';
import { TestNetwork } from '../client/sdk/testing/test-network.ts';
import { applyAnswer } from './apply-answer.ts';

test.each([
  ['away', { donating: true, limits: { coresInUse: 0, whenBusy: 'yield', onBattery: false } }],
  ['idle', { donating: true, limits: { coresInUse: 1, whenBusy: 'ignore', onBattery: true } }],
  ['never', { donating: false }],
] as const)('the answer "%s" after consent to compute during use', async (answer, expected) => {
  const net = await TestNetwork.open(answer, { groups: 1, size: 1, viewers: 0 });
  const { lull, kernel } = net.tabs[0]!;
  await net.clock.finish(applyAnswer(kernel.bus, 'in-use'));
  await net.clock.finish(lull.donate(true, { whenBusy: 'ignore' }));
  await net.clock.finish(applyAnswer(kernel.bus, answer));
  expect(lull.metrics().resources).toMatchObject(expected);
});
