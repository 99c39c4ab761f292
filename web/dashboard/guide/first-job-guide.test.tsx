import { expect, onTestFinished, test, vi } from 'vitest';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

test('the guide leads a lone visitor through the first job, and stays off later ones', async () => {
  const requestPermission = vi.fn<() => Promise<string>>().mockResolvedValue('granted');
  vi.stubGlobal('IdleDetector', { requestPermission });
  onTestFinished(() => void vi.unstubAllGlobals());
  const net = await TestNetwork.open('guide', { groups: 1, size: 1, script: tripleIn(10) });
  const tab = net.tabs[0]!;
  const first = openPage(net, tab, '/');
  await first.click('Run a first job');
  await first.shows('Step 1 of 3');
  await first.holds({ Name: 'Fractal' });
  await first.click('Submit job');
  await first.shows('Step 2 of 3');
  await first.click('Compute it in this tab');
  expect(requestPermission).toHaveBeenCalledOnce();
  await first.shows('That is your first picture');

  const second = openPage(net, tab, `/jobs/${(await net.map(1)).id}`);
  await second.part('status').shows('done');
  expect(second.text).not.toMatch(/Step \d of 3/);
});
