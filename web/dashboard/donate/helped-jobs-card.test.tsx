import { expect, test } from 'vitest';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

test('a donor sees the purpose, the progress and her share of a job, until she blocks it', async () => {
  const net = await TestNetwork.open('helped', { groups: 1, size: 2, script: tripleIn(1_000) });
  const donor = net.tabs[1]!;
  const job = await net.map(500, { name: 'Triples', purpose: { text: '<b>Nets</b>' } });
  await net.eventually(() => job.progress.committed > 0);
  const page = openPage(net, donor, '/');
  const card = page.part('region', 'What you help with');
  await card.shows(/Triples\d+ of 500 items done<b>Nets<\/b>.*cannot check.*You computed \d+ item/);
  expect((await card.find('link', 'Triples')).getAttribute('href')).toBe(`/jobs/${job.id}`);
  expect(page.text).not.toMatch(/all finished|Finished/);
  await net.setLimits([donor], { never: [job.id] });
  await page.stopsShowing('<b>Nets');
});

test('the card lets its tab go dormant, and stays', async () => {
  const start = (tab: number) => ({ mayGoDormant: tab > 0 });
  const net = await TestNetwork.open('helped asleep', {
    groups: 1,
    size: 2,
    start,
    script: tripleIn(100),
  });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  await net.settle((await net.map(4)).done);
  const card = openPage(net, donor, '/').part('region', 'What you help with');
  await card.shows('You computed 4 items');
  await net.settle(donor.lull.donate(false));
  await card.eventually(() => expect(submitter.lull.peers()).toHaveLength(1));
  expect(card.text).toContain('Finished: 4 of 4 items done');
});
