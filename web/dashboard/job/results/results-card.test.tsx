import { expect, test } from 'vitest';
import { TestNetwork } from '../../../client/sdk/testing/test-network.ts';
import { rowsOf } from '../../testing/page-content.ts';
import { openPage } from '../../testing/test-page.ts';

type Options = NonNullable<Parameters<typeof TestNetwork.open>[1]>;

async function openFinished(
  script: NonNullable<Options['script']>,
  options: Parameters<TestNetwork['map']>[1],
) {
  const net = await TestNetwork.open('results card', { groups: 1, size: 2, script });
  const job = await net.map(0, options);
  await net.settle(job.done);
  const page = openPage(net, net.tabs[0]!, `/jobs/${job.id}`);
  const card = page.part('region', 'Results');
  const lists = async (...items: number[]) => {
    const table = await card.find('table');
    await card.eventually(() => expect(rowsOf(table).map(([item]) => Number(item))).toEqual(items));
  };
  return { page, card, lists };
}

test('the table, the histogram and a download follow a filter, and a retry', async () => {
  const failing = new Set([1, 4]);
  const wide = (index: number) => Array.from({ length: 20 }, (_, n) => [`c${n}`, (index * n) % 7]);
  const { page, card, lists } = await openFinished(
    (index) =>
      failing.has(index)
        ? { ms: 20, error: 'No tide' }
        : { ms: 20, value: { size: 100 + index, ...Object.fromEntries(wide(index)) } },
    { inputs: { items: ['pear', 'fig', 'Apple', 'plum', 'peach'] } },
  );
  await card.click('Input');
  await lists(2, 1, 4, 0, 3);
  await card.click('c19');
  await lists(2, 3, 0, 1, 4);
  await card.fill('Outcome', 'failed');
  await lists(1, 4);
  await card.click('Clear the filter');
  await card.fill('Search the results', 'PEA');
  await lists(0, 4);
  await card.fill('Search the results', '');
  await card.click('Add condition');
  await card.fill('From', '101');
  await lists(2, 3);
  await card.shows('2 of 5 rows match.');
  await card.click('Histogram', 'tab');
  await card.shows(/min 102.*max 103/);

  failing.clear();
  await page.click('Retry failed items');
  await card.shows(/min 101.*max 104/);
  await card.click('Table', 'tab');
  await lists(4, 1, 2, 3);
  const csv = await card.download('Download these rows as CSV');
  expect(csv.split('\r\n').map((line) => line.split(',', 3).join())).toEqual([
    'index,item,size',
    '4,peach,104',
    '1,fig,101',
    '2,Apple,102',
    '3,plum,103',
    '',
  ]);
});

test.each([
  ['an item has failed', 'tab 1', /no final result: it needs every item, and 1 item failed\.$/],
  ['the reduce step throws', 'tab 0', /No tide.*Run the reduce step again/],
])('the JSON download has the results if %s', async (_, failingTab, explanation) => {
  const { page } = await openFinished(
    (index, tab) =>
      index === 0 && tab === failingTab ? { ms: 20, error: 'No tide' } : { ms: 20, value: index },
    { inputs: { range: [0, 2] }, reduce: 'export default sum' },
  );
  await page.part('region', 'Reduced result').shows(explanation);
  expect(JSON.parse(await page.download('Download JSON'))).toMatchObject({
    results: [{ index: 0 }, { index: 1, value: 1 }],
    reduceError: expect.stringContaining('No tide'),
  });
  await page.shows('The file has the results, but no reduced value.');
});
