import { expect, test } from 'vitest';
import { TestNetwork } from '../../client/sdk/testing/test-network.ts';
import { jargon } from '../testing/jargon.ts';
import { openPage, type TestPage } from '../testing/test-page.ts';

/** Checks every state of the page until `isOver`. Text nodes are joined, so that words stay apart. */
async function expectPlainWordsUntil(page: TestPage, isOver: () => boolean): Promise<void> {
  const texts = new Set<string>();
  await page.eventually(() => {
    if (isOver()) return;
    texts.add(document.body.innerHTML.replaceAll(/<[^>]*>/g, ' '));
    throw new Error('It is not over.');
  });
  expect(texts.size).toBeGreaterThan(1);
  for (const text of texts) expect(text).not.toMatch(jargon);
}

test('one click computes a first job, in plain words and without donating', async () => {
  const net = await TestNetwork.open('first job', {
    groups: 1,
    size: 4,
    viewers: 4,
    script: (index) => ({ ms: index === 0 ? 8_000 : 10, value: index }),
  });
  const { lull, started } = net.tabs[0]!;
  const page = openPage(net, net.tabs[0]!, '/');
  await page.shows('4 machines here now');
  await page.click('Compute a picture here');
  await expectPlainWordsUntil(page, () => started.length > 1);
  await page.shows('That is your first picture');
  expect(lull.metrics().resources).toMatchObject({ consent: null, anyway: null });
});

test('a waiting job is computed here in one step, which every page shows and can stop', async () => {
  const net = await TestNetwork.open('remedy', { groups: 1, size: 2, viewers: 2 });
  const { lull, started } = net.tabs[0]!;
  const job = await net.map(100);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  await expectPlainWordsUntil(page, () => job.activity.kind === 'waiting');
  await page.click('Compute it here');
  await expectPlainWordsUntil(page, () => job.progress.committed > 0);
  await page.shows('Your machine is computing this job, and nothing for anybody else.');
  await page.stopsShowing('The job continues');

  await page.click('Settings', 'link');
  await page.shows('Your machine is computing triple');
  await page.eventually(() => expect(document.title).toMatch(/^Computing/));
  await page.click('Stop computing');
  await page.stopsShowing('Your machine is computing');
  const runs = started.length;
  await net.clock.advance(30_000);
  expect(started).toHaveLength(runs);
  expect(lull.metrics().resources).toMatchObject({ consent: null, workersAllowed: 0 });
});
