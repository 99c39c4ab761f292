import { test } from 'vitest';
import { listSandbox } from '../../kernel/testing/list-app-sandbox.ts';
import { TestNetwork } from '../../sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

test('the link to an app works for a visitor in the neighbouring group, until the app ends', async () => {
  const net = await TestNetwork.open('visitor', { groups: 0, size: 2 });
  const owner = await net.join('owner', true, { sandbox: listSandbox(net.clock) });
  await net.join('member', false);
  const app = await net.settle(owner.lull.host('first', { name: 'A list' }));
  const page = openPage(net, await net.join('visitor', false), `/apps/${app.id}`);
  await page.part('region', 'Keepers').shows('in another group');
  const calls = page.part('region', 'Calls');
  await calls.enter('"tea"');
  await calls.enter('"all"');
  await calls.shows(/\[\s*"tea"\s*\]/);
  await net.settle(app.end());
  await page.find('heading', '“A list” has ended');
});
