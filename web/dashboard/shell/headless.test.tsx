import { expect, onTestFinished, test, vi } from 'vitest';
import { headlessMark } from '../../client/api/headless-mark.ts';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

const openDonor = () => TestNetwork.open('headless', { groups: 1, size: 1, viewers: 0 });

test('a headless tab draws nothing, and its title still follows its work', async () => {
  vi.stubGlobal(headlessMark, true);
  onTestFinished(() => void vi.unstubAllGlobals());
  const net = await openDonor();
  const page = openPage(net, net.tabs[0]!, '/');
  await net.map(1);
  await page.eventually(() => expect(document.title).toMatch(/^Computing/));
  await page.eventually(() => expect(document.title).toMatch(/^Ready/));
  expect(page.text).toBe('');
});

test('a tab that is marked later removes its page, and keeps donating', async () => {
  const net = await openDonor();
  const page = openPage(net, net.tabs[0]!, '/');
  await page.find('button', 'Stop donating');
  dispatchEvent(new Event(headlessMark));
  expect(page.text).toBe('');
  expect(await net.settle((await net.map(2)).values())).toEqual([0, 3]);
});
