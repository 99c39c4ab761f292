import { expect, test } from 'vitest';
import { leaseMs } from '../../kernel/limits.ts';
import { FakeOperatorClient } from '../../kernel/testing/fake-operator.ts';
import { TestNetwork, tripleIn, type Tab } from '../../sdk/testing/test-network.ts';
import { openPage } from '../testing/test-page.ts';

async function donorAtWork(seed: string) {
  const operator = new FakeOperatorClient();
  const net = await TestNetwork.open(seed, {
    groups: 1,
    size: 2,
    script: tripleIn(200),
    start: () => ({ operator }),
  });
  const [submitter, donor] = net.tabs as [Tab, Tab];
  const job = await net.map(100, { name: 'Triples' });
  await net.eventually(() => job.progress.committed > 10);
  const isClaimed = async () =>
    (await net.settle(job.overview())).spans.some(({ state }) => state === 'claimed');
  return { net, submitter, donor, job, operator, isClaimed };
}

test('nothing runs until the visitor presses Start donating', async () => {
  const net = await TestNetwork.open('consent', {
    groups: 1,
    size: 2,
    viewers: 2,
    script: tripleIn(200),
  });
  const visitor = net.tabs[1]!;
  const job = await net.map(5);
  const page = openPage(net, visitor, '/');
  await page.find('button', 'Start donating');
  await net.clock.advance(60_000);
  expect(visitor.started).toEqual([]);
  await page.click('Start donating');
  await page.find('button', 'Stop donating');
  await page.eventually(() => expect(job.state).toBe('done'));
});

test('Stop donating releases the claims long before their leases end', async () => {
  const { net, donor, isClaimed } = await donorAtWork('stop');
  await net.eventually(isClaimed);
  await openPage(net, donor, '/').click('Stop donating');
  const started = donor.started.length;
  await net.eventually(async () => !(await isClaimed()), leaseMs / 4);
  await net.clock.advance(10_000);
  expect(donor.started).toHaveLength(started);
});

test('finishing first commits every item that has started', async () => {
  const { net, donor, job, isClaimed } = await donorAtWork('finish');
  const page = openPage(net, donor, '/');
  await page.click('Finish current parts, then stop');
  await page.find('button', 'Start donating');
  await net.eventually(async () => !(await isClaimed()), leaseMs / 4);
  await net.eventually(() => job.progress.committed === new Set(donor.started).size);
  expect(job.state).toBe('running');
});

test('a donor can review, block and unblock a job, and has receipts for it', async () => {
  const { net, submitter, donor, job } = await donorAtWork('block');
  const { name, identity } = submitter.lull.self;
  let page = openPage(net, donor, '/');
  await page.click('View Triples');
  const dialog = page.part('dialog');
  await dialog.shows('export default (n) => 3 * n');
  await dialog.click(`Follow ${name}`);
  await dialog.find('button', `Unfollow ${name}`);
  await dialog.click('Never run this job');
  await page.shows('Your settings exclude all waiting jobs');
  expect(donor.lull.metrics().running).toEqual([]);
  expect(JSON.parse(await page.download('Download receipts'))).toMatchObject({
    jobs: [
      {
        job: job.id,
        name: 'Triples',
        submitter: { identity },
        codeHash: expect.stringMatching(/^[0-9a-f]{64}$/),
        cpuSeconds: expect.toSatisfy((seconds: number) => seconds >= 2),
        resultBytes: expect.toSatisfy((bytes: number) => bytes > 0),
      },
    ],
  });

  // The submitter learns that a choice of the donor excludes the job, but not which choice.
  page = openPage(net, submitter, `/jobs/${job.id}`);
  await page.shows(/No donor is working on the job.*their owner chose not to run it/);
  await page.part('region', 'Member activity').shows('their owner chose not to run it');

  // All of it survives a reload.
  await net.clock.advance(60_000);
  await net.kill([donor]);
  page = openPage(net, await net.join(donor.name, true), '/');
  await page.find('button', `Unfollow: ${name}`);
  await page.part('region', 'Donation history').shows('Triples');
  await page.click('Allow again: Triples');
  await openPage(net, submitter, `/jobs/${job.id}`)
    .part('region', 'Member activity')
    .shows(/runs \d+ parts?/);
});

test('a reported job reaches the operator, and stops on that donor', async () => {
  const { net, donor, job, operator } = await donorAtWork('report');
  const page = openPage(net, donor, '/');
  await page.click('View Triples');
  const dialog = page.part('dialog');
  await dialog.click('Report this job');
  await dialog.click('It makes money with my machine', 'radio');
  await dialog.fill('In your own words, if you like', 'It looks for coins.');
  await dialog.click('Send report');
  await dialog.shows('The operator of this site has your report.');
  expect(operator.reports).toMatchObject([{ job: job.id, reason: 'mines' }]);
  expect(Object.values(operator.reports[0]!)).toContain('It looks for coins.');
  await dialog.click('Close');
  await page.find('button', 'Allow again: Triples');
  await page.shows('Your settings exclude all waiting jobs');
});
