import { expect, test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage, pageSnapshots } from '../testing/test-page.ts';

test('a tab says that its invite link has been replaced, also while it has peers', async () => {
  const net = await TestNetwork.open('replaced', { groups: 1, size: 2, viewers: 0 });
  const page = openPage(net, net.tabs[0]!, '/');
  await page.shows('2 machines here');
  expect(page.text).not.toContain('replaced');
  pageSnapshots().setState({ isLinkReplaced: true });
  await page.part('alert').shows('The invite link has been replaced');
});
