import { expect, test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { privateSiteMessage } from '../../lib/identity/invite-link.ts';
import { openPage, pageSnapshots } from '../testing/test-page.ts';

test('a tab says that its invite link has been replaced, also while it has peers', async () => {
  const net = await TestNetwork.open('replaced', { groups: 1, size: 2, viewers: 0 });
  const page = openPage(net, net.tabs[0]!, '/');
  await page.shows('2 machines here');
  expect(page.text).not.toContain('replaced');
  pageSnapshots().setState({ isLinkReplaced: true });
  await page.part('alert').shows('The invite link has been replaced');
});

test('a tab whose private site is away says what to ask for', async () => {
  const net = await TestNetwork.open('stranded', { groups: 1, size: 1, viewers: 0 });
  const page = openPage(net, net.tabs[0]!, '/');
  pageSnapshots().setState({ isSitePrivate: true });
  await page.shows('1 machine here');
  expect(page.text).not.toContain('new link');
  net.directory.down();
  await page.shows('ask the person who invited you for the new link');
});

test('a private site shows a stranger nothing but its refusal', async () => {
  const net = await TestNetwork.open('stranger', { groups: 1, size: 1 });
  const page = openPage(net, net.tabs[0]!, '/jobs');
  pageSnapshots().setState({ siteRefusal: privateSiteMessage });
  await page.part('alert').shows('Use its whole invite link');
  expect(page.text).not.toContain('Jobs');
});
