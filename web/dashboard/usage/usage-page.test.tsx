import { expect, test } from 'vitest';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { listSandbox } from '../../kernel/testing/list-app-sandbox.ts';
import { copiedBy } from '../testing/page-content.ts';
import { openPage } from '../testing/test-page.ts';

test("a donor's figures and statements tell its own jobs from other people's, and are saved", async () => {
  const net = await TestNetwork.open('usage', { groups: 1, size: 2, script: tripleIn(1_000) });
  const [submitter, donor] = [net.tabs[0]!, net.tabs[1]!];
  const { name } = donor.lull.self;
  const page = openPage(net, donor, '/usage');
  await page.shows('No donations yet.');
  const theirs = await net.map(12, { name: 'theirs' });
  await net.settle(theirs.done);
  await net.settle((await net.map(3, { name: 'mine' }, donor)).done);
  await page.shows(
    'Time donated15 s12 s to other people’s jobs, 3.0 s to your ownJobs helped1of 1 person',
  );
  await page.shows(/Thank you for donating 12\ss to other people’s jobs/);
  // The page reads receipts, which can be ahead of the metrics.
  await net.eventually(() => donor.lull.metrics().contributed.items === 15);
  await page.shows(`Items done15in ${donor.lull.metrics().contributed.parts} parts`);
  expect(await copiedBy(page, 'Copy summary')).toMatch(`${name} donated 12 s`);
  expect(await page.download('Download CSV')).toMatch(`${theirs.id},theirs,`);

  const card = await page.expand('Usage statements');
  await card.shows(/theirstoday \d\d:\d\d1212 s.*minetoday \d\d:\d\d33.0 s.*Total1515 s/);
  expect((await card.find('link', 'theirs')).getAttribute('href')).toBe(`/jobs/${theirs.id}`);
  const [header, first] = (await card.download('Save as CSV')).split(/\r?\n/);
  expect(header).toMatch(/^job,name,.*,cost,unit,createdAt$/);
  expect(first).toMatch(new RegExp(`^${theirs.id},theirs,.*,\\d{4}-[\\d-]+T[\\d:.]+Z$`));
  const json: unknown = JSON.parse(await card.download('Save as JSON'));
  expect(json).toMatchObject({ by: 'job', total: { calls: 15, cpuMs: 15_000 } });
  await card.fill('Rows', 'submitter');
  await card.shows(`${submitter.lull.self.name}1212 s`);
  const choose = async (field: string, option: string | RegExp) =>
    card.fill(field, (await card.find('option', option)).getAttribute('value')!);
  await choose('Scope', 'What you used');
  await card.shows('Total33.0 s');
  await choose('Scope', 'What you donated');
  await card.shows('Total1515 s');
  const months = (await card.field('Month')).querySelectorAll('option');
  await card.fill('Month', months[2]!.value);
  await card.shows('Nothing has been counted here yet.');
  await card.fill('Month', months[1]!.value);
  await card.shows('Total1515 s');
});

test('the calls that a keeper has answered are in its figures and its CSV', async () => {
  const net = await TestNetwork.open('keeper', { groups: 0, size: 1 });
  const keeper = await net.join('keeper', true, { sandbox: listSandbox(net.clock) });
  const app = await net.settle(keeper.lull.host('first', { name: 'A list', replicas: 1 }));
  for (const item of ['tea', 'milk']) await net.settle(app.call(item));
  const page = openPage(net, keeper, '/usage');
  await page.shows(/App calls answered2in another .* for 1 app/);
  expect(await page.download('Download CSV')).toMatch(
    new RegExp(`^${app.id},A list,,,,,,2,.*,app`, 'm'),
  );
});
