import { expect, test } from 'vitest';
import { TestNetwork, tripleIn, type Tab } from '../../client/sdk/testing/test-network.ts';
import { ledgerContract } from '../../protocol/contracts/ledger.ts';
import { jobId } from '../../lib/ids.ts';
import { unwrap } from '../../lib/outcome.ts';
import { archiveAfterMs } from '../../protocol/limits.ts';
import { openPage, publicProfile } from '../testing/test-page.ts';

const cause = { from: 'Ada', purpose: 'Bed nets' };
const network = { name: 'Lab', key: 'a'.repeat(64), network: 'lab', cause };

const openCause = (net: TestNetwork, tab: Tab) =>
  openPage(net, tab, '/', { profile: { ...publicProfile(tab), network } }).part(
    'region',
    'Your cause',
  );

test('a friend sees progress and her share, the end after being away, and her share after that', async () => {
  const net = await TestNetwork.open('cause', { groups: 1, size: 3, script: tripleIn(2_000) });
  let friend = net.tabs[1]!;
  let card = openCause(net, friend);
  await card.shows(/Bed netsFrom “Ada”.*No job is running/);
  const job = await net.map(30, { name: 'Triples' });
  await card.shows(/Triples\d+ of 30 items doneYou computed \d+ items? \([\d.]+\s%\)/);

  await net.settle(friend.lull.donate(false));
  await net.kill([friend]);
  await net.eventually(() => job.state === 'done', 600_000);
  // Long enough for every tab to archive the job.
  await net.clock.advance(3 * archiveAfterMs);
  friend = await net.join(friend.name, false);
  card = openCause(net, friend);
  await card.shows(/Finished: 30 of 30 items doneYou computed .* Thank you!/);

  await net.settle(job.delete());
  await card.shows(/TriplesNo longer storedYou computed \d+ items? in/);
});

test('her share leaves out failed attempts', async () => {
  const script = (index: number) =>
    index === 0 ? { ms: 10, error: 'No.' } : { ms: 10, value: index };
  const net = await TestNetwork.open('attempts', { groups: 1, size: 2, script });
  const friend = net.tabs[1]!;
  await net.settle((await net.map(5)).done);
  expect(friend.started.length).toBeGreaterThan(5);
  await openCause(net, friend).shows(/Finished.*You computed 4 items \(80\.0\s%\)/);
});

test('a job that has arrived before its events is not shown as untouched', async () => {
  const net = await TestNetwork.open('returning', { groups: 0, size: 3, script: tripleIn(10) });
  const [owner] = [await net.join('owner', false), await net.join('donor', true)];
  const job = await net.map(30);
  await net.settle(job.done);
  const signed = await net.settle(
    owner.kernel.bus.ask(ledgerContract.fetchJob, { job: jobId(job.id) }),
  );
  const friend = await net.join('friend', false);
  await net.settle(friend.kernel.bus.ask(ledgerContract.storeJob, unwrap(signed).body));
  const card = openCause(net, friend);
  await card.shows('items done');
  expect(card.text).toContain('Finished: 30 of 30');
});

test('someone who has joined without donating sees the cause, and no welcome page', async () => {
  const net = await TestNetwork.open('watching', { groups: 1, size: 3, viewers: 2 });
  const job = await net.map(5, { name: 'Triples' });
  await net.eventually(() => job.state === 'done');
  await net.clock.advance(3 * archiveAfterMs);
  const card = openCause(net, net.tabs[1]!);
  await card.shows('Finished: 5 of 5 items done');
  expect(card.text).not.toContain('You computed');
});
