import { fireEvent } from '@testing-library/dom';
import { expect, test } from 'vitest';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { showsRows } from '../testing/page-content.ts';
import { openPage, publicProfile } from '../testing/test-page.ts';

test("own jobs are listed apart from other people's, with their state and progress", async () => {
  const net = await TestNetwork.open('list', { groups: 1, size: 2, script: tripleIn(500) });
  const [own, other] = [net.tabs[0]!, net.tabs[1]!];
  const page = openPage(net, own, '/jobs');
  await page.shows('You have no jobs yet');
  await net.settle((await net.map(3, { name: 'finished' })).done);
  await net.settle((await net.map(2, { name: 'theirs' }, other)).done);
  const job = await net.map(900, { name: 'long' });
  await page.shows('One of your jobs is running');
  await net.eventually(() => job.progress.committed > 0);
  await net.settle(job.pause());
  await net.clock.advance(10_000);
  await showsRows(page, 'Your jobs', [
    [expect.stringMatching(/^long/), 'paused', '', `${job.progress.committed} of 900`, ''],
    [expect.stringMatching(/^finished/), 'done', '', '3', expect.stringMatching(/^[\d.]+ s$/)],
  ]);
  await showsRows(page, 'Other people’s jobs', [
    [expect.stringMatching(/^theirs/), other.lull.self.name, 'done', '', '2'],
  ]);
  expect(await page.find('link', 'long')).toHaveProperty('pathname', `/jobs/${job.id}`);
  await page.click('New job');
  expect(location.pathname).toBe('/jobs/new');
});

test('the selected jobs are deleted after a confirmation', async () => {
  const net = await TestNetwork.open('delete', { groups: 1, size: 2, script: tripleIn(10) });
  for (const name of ['first', 'second', 'spared'])
    await net.settle((await net.map(1, { name })).done);
  await net.map(1, { name: 'open', open: true });
  const page = openPage(net, net.tabs[0]!, '/jobs');
  await page.shows(/These jobs occupy [1-9]/);
  await page.click('Select finished');
  await page.click('Select spared', 'checkbox');
  await page.click('Delete 2 jobs');
  await page.part('dialog').click('Delete');
  await page.stopsShowing('cannot be undone');
  expect(
    net.tabs[0]!.lull.jobs()
      .map(({ name }) => name)
      .toSorted(),
  ).toEqual(['open', 'spared']);
});

test("a visitor loads other people's finished jobs on request", async () => {
  const net = await TestNetwork.open('history', { groups: 0, script: tripleIn(10) });
  await net.join('donor', true);
  await net.clock.advance(3_000);
  await net.settle((await net.map(2, { name: 'earlier' })).done);
  const page = openPage(net, await net.join('visitor', false), '/jobs');
  await page.click('Show everyone’s finished jobs');
  await page.shows('earlier');
});

test('a long list is paged, and a filter starts again at its first page', async () => {
  const net = await TestNetwork.open('pages', { groups: 1, size: 1 });
  const names = Array.from({ length: 27 }, (_, n) => `${n < 26 ? 'tide' : 'moon'} ${n}.`);
  for (const name of names) await net.map(1, { name });
  const list = openPage(net, net.tabs[0]!, '/jobs').part('region', 'Your jobs');
  const listed = () => list.text.match(/(tide|moon) \d+\./g);
  await list.shows('1 – 25 of 27');
  expect(listed()).toEqual(names.slice(0, 25));
  await list.click('Next');
  await list.shows('26 – 27 of 27');
  expect(listed()).toEqual(names.slice(25));
  expect(await list.find('button', 'Next')).toHaveProperty('disabled', true);
  await list.click('Back');
  await list.shows('1 – 25 of 27');
  await list.click('Next');
  await list.fill('Filter', 'tide');
  await list.shows(/26 of 27 jobs.*1 – 25 of 26/);
  await list.fill('Filter', 'sun');
  await list.shows('No job matches the filter.');
});

test('jobs are sorted by a column, and filtered by their state, also after Back', async () => {
  const net = await TestNetwork.open('sorting', { groups: 1, size: 1 });
  const numbers = [9, 10, 2, 3, 4, 5, 6, 7];
  for (const n of numbers) {
    const job = await net.map(20 - n, { name: `run ${n}.` });
    if (n % 5 === 0) await net.settle(job.pause());
  }
  const page = openPage(net, net.tabs[0]!, '/jobs');
  const list = page.part('region', 'Your jobs');
  const lists = (...expected: number[]) =>
    list.eventually(() => expect(list.text.match(/(?<=run )\d+/g)?.map(Number)).toEqual(expected));
  await list.click('Job');
  await lists(2, 3, 4, 5, 6, 7, 9, 10);
  await list.click('Items');
  await list.click('Items');
  await lists(10, 9, 7, 6, 5, 4, 3, 2);
  await list.click('Items');
  await lists(9, 2, 3, 4, 6, 7, 5, 10);
  await list.fill(/^Show/, 'paused');
  await lists(5, 10);
  await list.click('run 5.', 'link');
  await page.find('heading', 'run 5.');
  history.back();
  await lists(5, 10);
});

test.each([
  ['pointer', (link: HTMLElement) => fireEvent.pointerMove(link)],
  ['focus', (link: HTMLElement) => link.focus()],
])('rows keep their places under the %s, until the user sorts or leaves', async (_, reachFor) => {
  const net = await TestNetwork.open('held', { groups: 1, size: 1 });
  const [first, second] = [await net.map(1, { name: 'b.' }), await net.map(1, { name: 'c.' })];
  await net.map(1, { name: 'd.' });
  const list = openPage(net, net.tabs[0]!, '/jobs').part('region', 'Your jobs');
  const lists = (expected: string, selector = 'tr') =>
    list.eventually(() => {
      const links = [...document.querySelectorAll(`${selector} .job-name`)];
      expect(links.map(({ textContent }) => textContent).join('')).toBe(expected);
    });
  await lists('b.c.d.');
  reachFor(await list.find('link', 'c.'));
  await lists('b.c.d.');
  await net.settle(first.cancel());
  await list.shows('cancelled');
  await net.settle(second.delete());
  await net.map(1, { name: 'a.' });
  await lists('b.c.d.a.');
  await lists('c.', 'tr.gone');

  reachFor(await list.find('link', 'd.'));
  await list.click('Job');
  await lists('a.b.d.');
  await net.map(1, { name: 'c.' });
  await lists('a.b.d.c.');
  reachFor(await list.find('button', 'Job'));
  await lists('a.b.c.d.');
});

test('an imported identity without jobs is told that they may be in another network', async () => {
  const net = await TestNetwork.open('imported', { groups: 1, size: 1 });
  const tab = net.tabs[0]!;
  const state = { identity: tab.lull.self.identity, persistent: true, others: ['ab'.repeat(32)] };
  const profile = { ...publicProfile(tab), identity: async () => state };
  await openPage(net, tab, '/jobs', { profile }).shows('This list covers only the public network');
});
