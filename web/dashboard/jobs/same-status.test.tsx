// The list, a job's page and the tab's title must tell the same about a job.
import { expect, test } from 'vitest';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

async function showsEverywhere(net: TestNetwork, tab: Tab, id: string, badge: string) {
  const shown = (root: Element) => root.querySelector('.job-state')?.textContent;
  const list = openPage(net, tab, '/jobs');
  const row = () => document.querySelector(`tr:has([href="/jobs/${id}"])`)!;
  await list.eventually(() => expect(shown(row())).toBe(badge));
  const page = openPage(net, tab, `/jobs/${id}`);
  await page.eventually(() => expect(shown(document.body)).toBe(badge));
  return page;
}

test('a rerun counts the whole table, and says what it loses with its earlier job', async () => {
  let failsFrom = 4;
  const net = await TestNetwork.open('rerun', {
    groups: 1,
    size: 2,
    script: (index) => (index >= failsFrom ? { ms: 10, error: 'No.' } : { ms: 10, value: 1 }),
  });
  const tab = net.tabs[0]!;
  const first = await net.map(8);
  await net.settle(first.done);
  failsFrom = Infinity;
  const rerun = await net.map(0, { inputs: { job: first.id, failed: true } });
  await net.settle(rerun.done);
  await openPage(net, tab, '/jobs').part('row', /rerun/).shows(/done8/);
  await net.settle(first.delete());
  const loss = '4 results are missing: an earlier job is gone';
  await showsEverywhere(net, tab, rerun.id, `done${loss}`);
  expect(document.title).toBe(`triple (done, ${loss}) · Lull`);
});

test('a job whose first item is slow is running', async () => {
  const net = await TestNetwork.open('slow', { groups: 1, size: 2, script: tripleIn(500_000) });
  await showsEverywhere(net, net.tabs[0]!, (await net.map(1)).id, 'running');
});

test('a job that waits for its audit says so', async () => {
  const net = await TestNetwork.open('audit', { groups: 1, size: 2, script: tripleIn(10) });
  const { id } = await net.map(5, { redundancy: 'audited' });
  await showsEverywhere(net, net.tabs[0]!, id, 'waitingfor your audit');
});

test('a job that donors finished and then left has no state until one is back', async () => {
  const net = await TestNetwork.open('away', { groups: 1, size: 2, script: tripleIn(5_000) });
  const job = await net.map(10);
  await net.eventually(() => job.closable);
  await net.kill([net.tabs[0]!]);
  await net.clock.advance(120_000);
  await net.kill(net.tabs);
  const tab = await net.join('tab 0', false);
  const badge = 'unknownno donor is online to report its progress';
  const page = await showsEverywhere(net, tab, job.id, badge);
  await net.join('tab 1', true);
  await page.part('status').shows('done');
});

test('a watcher of a deleted job is told so, and has no badge or buttons', async () => {
  const net = await TestNetwork.open('watched', { groups: 1, size: 2, script: tripleIn(10) });
  const job = await net.map(2);
  const page = openPage(net, net.tabs[1]!, `/jobs/${job.id}`);
  await page.part('status').shows('done');
  await net.settle(job.delete());
  await page.shows('The job was deleted.');
  expect(document.querySelector('.job-state, .job-actions')).toBeNull();
});

test('results that this tab has read are not called unreadable when their holders leave', async () => {
  const net = await TestNetwork.open('health', { groups: 1, size: 2, script: tripleIn(10) });
  const job = await net.map(8);
  await net.settle(job.done);
  const holders = [...net.tabs];
  const page = openPage(net, await net.join('visitor', false), `/jobs/${job.id}`);
  await page.part('table', 'Results').find('cell', '21');
  await page.expand('Details');
  await net.kill(holders);
  const card = page.part('region', 'Result storage');
  await card.shows('No copy is online');
  expect(card.text).not.toContain('cannot be read');
});
