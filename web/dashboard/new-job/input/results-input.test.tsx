// Tests the results of one job as the form's input for the next.
import { expect, test } from 'vitest';
import { evaluatingSandbox } from '../../../client/sdk/testing/evaluating-sandbox.ts';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import { openPage, type TestPage } from '../../testing/test-page.ts';
import { draftFromText, draftToText } from '../draft/draft-serialization.ts';
import { draftStore } from '../draft/draft-store.ts';
import { emptyDraft } from '../draft/draft.ts';

const code = `export default (n) => {
  if (n === 1) throw new Error('no');
  return { handle: '@ada', big: BigInt(n), none: NaN };
}`;
const values = [0n, 2n].map((big) => ({ handle: '@ada', big, none: NaN }));
const skipped =
  'The job "first" has 1 failed or missing result among its 3 items. Skipped its item 1.';

async function openFinishedJob(seed: string) {
  const net = await TestNetwork.open(seed, { groups: 0, size: 2 });
  const tab = await net.join('submitter', false);
  await net.join('donor', true, { sandbox: evaluatingSandbox(net.clock) });
  const first = tab.lull.map(code, { range: [0, 3] }, { name: 'first' });
  await net.settle(first.done);
  // The draft outlives the page.
  draftStore.change(emptyDraft);
  /** Submits the form, and resolves with the items that the new job's code got. */
  const submit = async (page: TestPage) => {
    await page.fill('Name', 'second');
    await page.write('Code', 'export default (item) => item');
    await page.click('Submit job');
    await page.find('heading', 'second');
    return net.settle(tab.lull.jobs()[0]!.values());
  };
  return { page: openPage(net, tab, `/jobs/${first.id}`), submit };
}

test("a click on a job's page makes its results the input, and says what is skipped", async () => {
  const { page, submit } = await openFinishedJob('click');
  await page.click('Use as input');
  await page.shows('2 results of first');
  await page.part('list', 'First results').shows('#2 { handle: "@ada", big: 2n, none: NaN }');
  await page.shows(skipped);
  // The draft is saved as a file, and opened again.
  draftStore.change(draftFromText(draftToText(draftStore.current().draft)));
  expect(await submit(page)).toEqual(values);
  await page.shows(skipped);
});

test.each<[string, (page: TestPage, json: string) => Promise<void>]>([
  ['opened', (page, json) => page.chooseFiles(/a saved job/, new File([json], 'first.json'))],
  [
    'pasted',
    async (page, json) => {
      await page.fill('Input type', 'json');
      await page.shows('Each element of the list');
      await page.fill('Input', json);
    },
  ],
  [
    'chosen',
    async (page, json) => {
      await page.fill('Input type', 'download');
      await page.shows('or drop one here');
      await page.chooseFiles('Input', new File([json], 'first.json'));
    },
  ],
])('the JSON download is %s as input, with exact values', async (seed, open) => {
  const { page, submit } = await openFinishedJob(seed);
  const json = await page.download('Download JSON');
  await page.click('Use as input');
  await page.shows('2 results of first');
  await open(page, json);
  await page.shows(/2 results in (first.json|the pasted text)/);
  await page.shows(skipped);
  expect(await submit(page)).toEqual(values);
});

test('the page, the form and the next job each say where the CSV download differs', async () => {
  const { page, submit } = await openFinishedJob('csv');
  const csv = await page.download('Download CSV');
  await page.shows('CSV does not keep the exact values of “handle”, “big”, “none”.');
  await page.click('Use as input');
  await page.shows('2 results of first');
  await page.fill('Input type', 'table');
  await page.shows('or paste rows above');
  await page.fill('Input', csv);
  const note = `In column "handle", "'@ada" in row 2 keeps an apostrophe`;
  await page.shows(note);
  expect(await submit(page)).toMatchObject([{ handle: "'@ada" }, {}, {}]);
  await page.shows(note);
});
