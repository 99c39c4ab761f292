import { test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

test('a visitor finds help for donors and for submitters', async () => {
  const net = await TestNetwork.open('help', { groups: 1, size: 1 });
  const page = openPage(net, net.tabs[0]!, '/');
  await page.click('Help', 'link');
  await page.part('region', 'For donors').shows('Is it safe?');
  await page.part('region', 'For submitters').shows('How do I find donors?');
});
