import { expect, test } from 'vitest';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { jobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { showsRows } from '../testing/page-content.ts';
import { openPage } from '../testing/test-page.ts';

/** The submitter of a finished job opens another browser, which has received only its manifest. */
async function manifestOnly() {
  const net = await TestNetwork.open('loading', { groups: 1, size: 2, script: tripleIn(10) });
  const job = await net.map(60, { name: 'finished' });
  await net.settle(job.done);
  await net.clock.advance(5_000);
  const fetching = net.tabs[0]!.kernel.bus.ask(ledgerContract.fetchJob, { job: jobId(job.id) });
  const signed = unwrap(await net.settle(fetching)).body;
  await net.kill(net.tabs);
  const tab = await net.join('other browser', false, { identityOf: 'tab 0' });
  unwrap(await net.settle(tab.kernel.bus.ask(ledgerContract.storeJob, signed)));
  return { net, tab, id: job.id };
}

test('a job is listed as loading until its events arrive, and programs still see it queued', async () => {
  const { net, tab, id } = await manifestOnly();
  const page = openPage(net, tab, '/jobs');
  await showsRows(page, 'Your jobs', [[expect.stringMatching(/^finished/), 'loading', '', '60']]);
  expect(tab.lull.job(id)?.state).toBe('queued');
  await net.join('tab 1', true);
  await showsRows(page, 'Your jobs', [[expect.stringMatching(/^finished/), 'done']]);
});

test('the page of a job whose events never arrive stops loading', async () => {
  const { net, tab, id } = await manifestOnly();
  const page = openPage(net, tab, `/jobs/${id}`);
  await page.shows('finishedloading');
  await page.shows('finishedunknown');
});
