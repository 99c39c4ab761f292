import { readFileSync } from 'node:fs';
import { EditorView } from '@codemirror/view';
import { expect, test } from 'vitest';
import { TestNetwork, tripleIn } from '../../sdk/testing/test-network.ts';
import { openPage, type TestPage } from '../testing/test-page.ts';

async function openForm(seed: string, itemMs = 10) {
  const net = await TestNetwork.open(seed, { groups: 1, size: 2, script: tripleIn(itemMs) });
  const { lull } = net.tabs[0]!;
  const page = openPage(net, net.tabs[0]!, '/jobs/new');
  await page.fill('Name', seed);
  // The draft outlives the page.
  await page.fill('Input type', 'lines');
  return { net, lull, page };
}

async function writeCode(page: TestPage, insert: string): Promise<void> {
  const view = await page.eventually(() => {
    const editors = [...document.querySelectorAll('.code-card *')].flatMap(({ shadowRoot }) => [
      ...(shadowRoot?.querySelectorAll<HTMLElement>('.cm-editor') ?? []),
    ]);
    return EditorView.findFromDOM(editors[0]!)!;
  });
  view.dispatch({ changes: { from: 0, to: view.state.doc.length, insert } });
}

test('a job that is kept open is submitted with its name, code and lines', async () => {
  const { net, lull, page } = await openForm('Letters');
  const code = 'export default (line) => line.toUpperCase();';
  await writeCode(page, code);
  await page.fill('Input', 'a\nb');
  await page.click('Keep open', 'checkbox');
  await page.click('Submit job');
  await page.shows('waiting for more input');
  const job = lull.jobs()[0]!;
  expect([job.name, job.open, location.pathname]).toEqual(['Letters', true, `/jobs/${job.id}`]);
  expect(await net.settle(job.source())).toMatchObject({ code });
  expect(await net.settle(job.inputs(0, 2))).toEqual(['a', 'b']);
});

test.each([
  ['an empty file', Buffer.alloc(0), /empty/i],
  ['a binary file', Buffer.from([0x89, 0x50, 0, 0, 0, 1, 2, 3]), 'Line 1 contains a NUL byte'],
  // Beyond what the page samples.
  [
    'a late line in Latin-1',
    Buffer.from(`${'a line\n'.repeat(50_000)}\xe4\nmore\n`, 'latin1'),
    'Line 50,001 is not valid UTF-8',
  ],
])('%s is refused with the reason', async (_, bytes, reason) => {
  const { lull, page } = await openForm('Invalid');
  await page.fill('Input type', 'file');
  await page.chooseFiles('Input file', new File([bytes], 'lines.txt', { type: 'text/plain' }));
  await page.click('Submit job');
  await page.shows(reason);
  expect(lull.jobs()).toEqual([]);
});

test('empty code is refused', async () => {
  const { lull, page } = await openForm('Empty');
  await page.fill('Input', 'a');
  await writeCode(page, '');
  await page.click('Submit job');
  await page.shows('There is no code.');
  expect(lull.jobs()).toEqual([]);
});

test('checkpoints are suggested after a trial with a long item, until the code has them', async () => {
  const { page } = await openForm('Long', 10_500);
  await writeCode(page, 'export default (item) => item;');
  await page.fill('Input', 'one');
  await page.click('Try on three items here');
  const trial = page.part('region', 'Trial run');
  await trial.shows('await task.checkpoint(state)');
  await writeCode(page, 'export default (item, task) => task.checkpoint(item);');
  await trial.stopsShowing('task.checkpoint');
});

test('a workbook asks for its sheet, and shows typed cells and notes', async () => {
  const { page } = await openForm('Workbook');
  const workbook = readFileSync(`${import.meta.dirname}/../../text/testing/samples.xlsx`);
  await page.fill('Input type', 'table');
  await page.chooseFiles('Table file', new File([workbook], 'samples.xlsx'));
  await page.click('Samples', 'radio');
  await page.shows('That is 2 items.');
  expect((await page.field('Type of ok')).value).toBe('boolean');
  await page.find('cell', '2024-03-05');
  await page.part('list', 'Notes on the table').shows('"#DIV/0!" in row 2');
});
