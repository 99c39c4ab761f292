import { fireEvent } from '@testing-library/dom';
import { expect, test } from 'vitest';
import { jobId } from '../../kernel/lib/ids.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import { FakeOperatorClient, signedList } from '../../kernel/testing/fake-operator.ts';
import { TestNetwork, tripled, tripleIn } from '../../sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

const openGroup = (seed: string, options: Parameters<typeof TestNetwork.open>[1] = {}) =>
  TestNetwork.open(seed, { groups: 1, size: 2, script: tripleIn(500), ...options });

test('the progress bar advances, and the results are then shown and saved in order', async () => {
  const net = await openGroup('progress');
  const job = await net.map(20);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const bar = await page.find('progressbar', 'Items done');
  const positions = new Set<number>();
  await page.eventually(() => {
    positions.add(Number(bar.getAttribute('aria-valuenow')));
    expect(job.state).toBe('done');
  });
  expect(positions.size).toBeGreaterThan(3);
  expect([...positions]).toEqual([...positions].toSorted((a, b) => a - b));
  await page.part('status').shows('done');
  await page.shows(net.tabs[1]!.lull.self.name);
  await page.part('table', 'Results').find('cell', '21');
  const rows = (await page.download('Download CSV')).trimEnd().split('\r\n').slice(1);
  expect(rows.map((row) => row.split(',', 2).map(Number))).toEqual([...tripled(20).entries()]);
});

test('a job is paused, resumed and given a priority', async () => {
  const net = await openGroup('controls');
  const job = await net.map(1_000);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.click('Pause');
  await page.part('status').shows('paused');
  expect(job.state).toBe('paused');
  await page.click('Resume');
  await page.part('status').shows('running');
  fireEvent.change(await page.find('combobox', /^Run/), { target: { value: '10' } });
  await net.clock.advance(2_000);
  expect(await net.summary(net.tabs[1]!, jobId(job.id))).toMatchObject({ priority: 10 });
});

test('cancelling warns that the results last only as long as the tab, and they are gone afterwards', async () => {
  const net = await openGroup('cancel');
  const submitter = net.tabs[0]!;
  const job = await net.map(1_000);
  const page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.eventually(() => expect(job.progress.committed).toBeGreaterThan(5));
  await page.click('Cancel');
  await page.shows('Download them before you leave or reload the page.');
  await net.eventually(async () => unwrap(await submitter.storage.keys('events', '')).length === 1);

  await net.kill([submitter]);
  const reloaded = openPage(net, await net.join(submitter.name, false), `/jobs/${job.id}`);
  await reloaded.shows('and no results are kept.');
  await reloaded.shows('The results of a cancelled job are deleted.');
});

test('an open job accepts input on its page, and finishes when it is closed there', async () => {
  const net = await openGroup('open');
  const job = await net.map(0, { inputs: { items: ['a', 'b'] }, open: true });
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows('waiting for more input');
  await page.fill('Input', 'c\nd\ne');
  await page.click('Append');
  await page.shows('3 items appended.');
  await page.shows('5 of 5 items so far done');
  await page.part('status').shows('running');
  await page.click('Close job');
  await page.part('status').shows('done');
  await page.stopsShowing('Append');
  expect(await net.settle(job.inputs(0, 5))).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test("an audit is pending until the submitter's machine donates", async () => {
  const net = await openGroup('audit', { script: tripleIn(20) });
  const submitter = net.tabs[0]!;
  const job = await net.map(100, { redundancy: 'audited', wrongMax: 0.1 });
  const page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.part('region', 'Audit').shows('Pending: 100');
  await page.part('region', 'Progress').shows('the job ends only once you are back');
  await page.click('Compute it in this tab');
  await page.part('region', 'Audit').shows('Passed: 100 results');
});

test('a slow donor is named', async () => {
  const net = await openGroup('slow', {
    size: 3,
    script: (index, tab) => ({ ms: tab === 'tab 2' ? 2_700 : 300, value: index }),
  });
  const job = await net.map(400);
  await openPage(net, net.tabs[0]!, `/jobs/${job.id}`)
    .part('region', 'Anomalies')
    .shows(`items with ${net.tabs[2]!.lull.self.name} take nine times as long as elsewhere`);
});

test("a denied job fails with the operator's reason, which donors and newcomers see too", async () => {
  const operator = new FakeOperatorClient();
  const net = await openGroup('denied', { start: () => ({ operator }) });
  const job = await net.map(100_000);
  operator.list = await signedList(1, [{ what: 'job', id: job.id, reason: 'It mines coins.' }]);
  // A newcomer fetches the list in its first seconds, and passes it on.
  const newcomer = await net.join('newcomer', false, { operator });
  const reason = 'The operator of this site has denied this job: It mines coins.';
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await page.shows(reason);
  await page.part('status').shows('failed');
  await openPage(net, newcomer, `/jobs/${job.id}`).shows(reason);
  await openPage(net, net.tabs[1]!, '/').shows(
    'has denied 1 job: none of it runs or is stored here',
  );
});
