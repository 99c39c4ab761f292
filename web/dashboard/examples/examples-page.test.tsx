import { expect, test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage, publicProfile } from '../testing/test-page.ts';

test('in a private network, every example connects to that network', async () => {
  const net = await TestNetwork.open('examples', { groups: 1, size: 1 });
  const network = { key: 'ab'.repeat(32), name: 'Lab', network: 'lab' };
  const profile = { ...publicProfile(net.tabs[0]!), network };
  await openPage(net, net.tabs[0]!, '/examples', { profile }).shows('A whole page');
  const addresses = [...document.body.textContent.matchAll(/\bconnect\(([^,)]*)/g)];
  expect(new Set(addresses.map(([, address]) => address))).toEqual(
    new Set(['process.env.LULL_URL', `'${location.origin}/?private=00753f89#join=${network.key}'`]),
  );
  const shellCards = [...document.querySelectorAll('pre')]
    .map(({ textContent }) => textContent)
    .filter((code) => code.includes('npx '));
  expect(shellCards.at(-1)).toMatch(/lull gateway$/);
  for (const code of shellCards) {
    expect(code).toMatch(new RegExp(`^export LULL_URL=.*${network.key}`));
    expect(code).not.toContain('npx lull');
  }
});
