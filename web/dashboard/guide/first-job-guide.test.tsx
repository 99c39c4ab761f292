import { expect, test } from 'vitest';
import { TestNetwork } from '../../sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';
import { guide } from './first-job-guide.tsx';

test('the guide ends with the first job, and stays off the pages of later ones', async () => {
  const net = await TestNetwork.open('guide', { groups: 1, size: 2 });
  const openJob = async () => openPage(net, net.tabs[0]!, `/jobs/${(await net.map(1)).id}`);
  guide.begin();
  const first = await openJob();
  await first.shows('Step 2 of 3');
  await first.part('status').shows('done');
  await first.shows('That is your first picture');

  const second = await openJob();
  await second.part('status').shows('done');
  expect(second.text).not.toMatch(/Step \d of 3/);
});
