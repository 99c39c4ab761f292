import { fireEvent } from '@testing-library/dom';
import { readFileSync } from 'node:fs';
import { expect, test, vi } from 'vitest';
import { casesFor, table } from '../../client/node/testing/shared-folder-cases.ts';
import type { Bus } from '../../platform/service.ts';
import { templates } from '../samples/templates.ts';
import { evaluatingSandbox } from '../../client/sdk/testing/evaluating-sandbox.ts';
import { TestNetwork, tripleIn } from '../../client/sdk/testing/test-network.ts';
import { summarizeTable } from '../../data/text/table/summary.ts';
import type { DashboardDeps } from '../shell/deps.ts';
import { trialSource } from '../sources/trial-source.ts';
import { openPage, pageSnapshots, type TestPage } from '../testing/test-page.ts';
import { checkingOptions } from './draft/checking-draft.ts';
import { draftStore } from './draft/draft-store.ts';
import { emptyDraft } from './draft/draft.ts';

async function openForm(seed: string, itemMs = 10, fakes: Partial<DashboardDeps> = {}) {
  const net = await TestNetwork.open(seed, { groups: 1, size: 2, script: tripleIn(itemMs) });
  const { lull } = net.tabs[0]!;
  const page = openPage(net, net.tabs[0]!, '/jobs/new', fakes);
  // The draft outlives the page.
  draftStore.change(emptyDraft);
  await page.fill('Name', seed);
  return { net, lull, page };
}

/** Resolves with the job as the kernel has it. */
async function submit(page: TestPage) {
  await page.click('Submit job');
  return page.eventually(() => {
    const { jobs } = pageSnapshots().getState();
    const job = jobs?.find(({ id }) => location.pathname === `/jobs/${id}`);
    if (job === undefined) throw new Error('The job’s page is not open.');
    return job;
  });
}

/** Changes only the hash of the open form. */
function followLink(url: string): void {
  history.replaceState(null, '', url);
  dispatchEvent(new Event('hashchange'));
}

test('among strangers the check is preselected, with its price, and can be turned off', async () => {
  const { page } = await openForm('Strangers');
  await page.holds({ 'Check the results': false });
  pageSnapshots().setState({ hasStrangers: true });
  await page.holds({ 'Check the results': true, Method: 'adaptive' });
  await page.shows(/two donors compute it/);
  pageSnapshots().setState({
    relay: { offered: false, only: false, isVisitor: true, isCutOff: true },
  });
  await page.shows('cannot tell who is online');
  await page.click('Keep open', 'checkbox');
  await page.holds({ Method: '2' });
  await page.toggle('Check the results');
  expect(checkingOptions(draftStore.current().draft)).toEqual({ redundancy: 1 });
});

test('a job that is kept open is submitted with its name, code and lines', async () => {
  const { net, lull, page } = await openForm('Letters');
  const code = 'export default (line) => line.toUpperCase();';
  await page.write('Code', code);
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

test('a table past the limit is refused by its size', async () => {
  const { page } = await openForm('Large table');
  const file = Object.defineProperty(new File(['a,b'], 'large.csv'), 'size', { value: 2 ** 30 });
  await page.fill('Input type', 'table');
  await page.chooseFiles('Table file', file);
  await page.shows('large.csv: A table must be at most 64 MiB.');
});

test('the refusal of a table that is still being read ends once it is read', async () => {
  let finish!: () => void;
  const reading = new Promise<void>((resolve) => (finish = resolve));
  const { page } = await openForm('Slow table', 10, {
    summarizeTable: (...args) => reading.then(() => summarizeTable(...args)),
  });
  await page.fill('Input type', 'table');
  await page.chooseFiles(
    'Table file',
    new File([`n\n${`${'x'.repeat(999)}\n`.repeat(70)}`], 'a.csv'),
  );
  await page.click('Submit job');
  await page.eventually(() => expect(document.querySelector('[aria-invalid=true]')).not.toBeNull());
  finish();
  await page.shows('That is 70 items.');
  expect(document.body.textContent).not.toContain('still being read');
});

test('an upload shows its progress, and can be cancelled', async () => {
  const { lull, page } = await openForm('Cancelled');
  vi.spyOn(lull, 'map').mockImplementation(
    (_code, _inputs, { signal } = {}) =>
      ({
        state: 'uploading',
        reason: 'Uploading 1 MB of 200 MB',
        subscribe: (listener: () => void) => listener(),
        ready: new Promise((_resolve, reject) => signal?.addEventListener('abort', reject)),
      }) as never,
  );
  await page.fill('Input type', 'file');
  await page.chooseFiles('Input file', new File(['a\n'], 'lines.txt'));
  await page.click('Submit job');
  await page.shows('Uploading 1 MB of 200 MB');
  await page.click('Cancel');
  await page.shows('Donors can read');
  expect(lull.jobs()).toEqual([]);
});

test('a submission stays in view through edits, and says how it ended', async () => {
  const { lull, page } = await openForm('Edited');
  let finishUpload!: () => void;
  const ready = new Promise<void>((resolve) => (finishUpload = resolve));
  const job = { id: 'a', subscribe: () => undefined, ready };
  using map = vi.spyOn(lull, 'map').mockReturnValue(job as never);
  await page.fill('Input', 'a');
  await page.click('Submit job');
  await page.shows('Submitting the job');
  await page.fill('Name', 'Edited again');
  await page.shows('Submitting the job');
  expect(await page.find('button', 'Submit job')).toHaveProperty('disabled', true);
  finishUpload();
  await page.shows('Edited was submitted');
  await page.click('Dismiss');
  expect(map).toHaveBeenCalledOnce();
});

test('a section stays open while it is emptied, and opens for an error', async () => {
  const { page } = await openForm('Sections');
  await page.fillAll({ Input: 'a', Priority: '5' });
  const priority = await page.field('Priority');
  const section = priority.closest('details')!;
  await page.fill('Priority', '');
  await page.holds({ Priority: '' });
  expect(section.open).toBe(true);
  await page.fill('Priority', 'high');
  section.open = false;
  await page.click('Submit job');
  await page.shows('The priority must be');
  expect([section.open, document.activeElement]).toEqual([true, priority]);
});

test('a shared file that has changed on disk is named', async () => {
  const { page } = await openForm('Changed');
  const fail = () => Promise.reject(new DOMException('Permission problems', 'NotReadableError'));
  const file = new File(['a'], 'rates.txt');
  await page.fill('Input', 'a');
  await page.chooseFiles('Shared files', file);
  await page.find('button', 'Remove rates.txt');
  Object.assign(file, {
    arrayBuffer: fail,
    slice: () => file,
    stream: () => new ReadableStream({ pull: fail }),
  });
  await page.click('Submit job');
  await page.shows('rates.txt cannot be read: it was moved or changed');
  await page.click('Dismiss');
});

test('an input file belongs to its job, and is freed with it', async () => {
  const { net, lull, page } = await openForm('Freed');
  await page.fill('Input type', 'file');
  await page.chooseFiles('Input file', new File(['a\nb\n'], 'lines.txt'));
  expect((await submit(page)).manifest.autoRelease).toBe(true);
  await page.expand('More');
  await page.click('Delete job');
  await page.part('dialog').click('Delete');
  await page.find('button', 'New job');
  expect(await net.settle(lull.storage())).toMatchObject({ bytes: 0, files: [] });
});

test('empty code is refused', async () => {
  const { lull, page } = await openForm('Empty');
  await page.fill('Input', 'a');
  await page.write('Code', '');
  await page.click('Submit job');
  await page.shows('There is no code.');
  expect(lull.jobs()).toEqual([]);
});

test('code that cannot be parsed is refused with its line and column, in each field', async () => {
  const { lull, page } = await openForm('Broken');
  await page.toggle('Check the results');
  await page.fillAll({ Input: 'a', 'Results agree if': 'module', Comparison: 'export default (' });
  await page.write('Code', 'type N = number;\nexport default (n: N) => n +* 2;');
  await page.write('Reduce step', 'export default (all: 1[]) => ];');
  await page.click('Submit job');
  for (const place of ['Line 2, column 29', 'Line 1, column 30', 'Line 1, column 17'])
    await page.shows(`${place}: Unexpected token`);
  await page.fill('Comparison', "export { default } from 'equal';");
  await page.click('Submit job');
  await page.shows('A comparison cannot import.');
  await page.toggle('Python');
  await page.write('Code', 'def run(item)\n    return item');
  await page.click('Submit job');
  await page.shows("Line 1, column 14: Expected ':'.");
  expect(lull.jobs()).toEqual([]);
});

test('code that was typed under the wrong runtime moves along, but replaces no other code', async () => {
  const { page } = await openForm('Misplaced');
  const [python, js] = ['def run(n):\n    return 2 * n\n', 'export default (n) => 2 * n;'];
  const templates = draftStore.current().draft.code;
  await page.write('Code', python);
  await page.click('Submit job');
  await page.shows('This code looks like Python. Choose that as the runtime.');
  await page.toggle('Python');
  expect(draftStore.current().draft.code).toEqual({ ...templates, python });

  await page.toggle('TypeScript / JavaScript');
  await page.write('Code', js);
  await page.toggle('Python');
  expect(draftStore.current().draft.code).toMatchObject({ js, python });
  await page.write('Code', 'export default (n) => n;');
  await page.toggle('TypeScript / JavaScript');
  expect(draftStore.current().draft.code).toMatchObject({ js });
});

test('a parameter that may not be meant for the task is named, in typed code and in a file', async () => {
  const { page } = await openForm('Optional');
  await page.write('Code', 'export default (price, vat) => price * (1 + vat);');
  await page.shows('The parameter vat is in the place of the task');
  const typed = 'export default (metres: number, index: number) => index * metres;\n';
  await page.chooseFiles('Code, a program or a saved job', new File([typed], 'length.ts'));
  await page.shows('The parameter index is in the place of the task');
  expect(draftStore.current().draft.code.js).toBe(typed);
});

test('typed code is submitted once, shown to others as it runs, and cloned as written', async () => {
  const { net, lull, page } = await openForm('Typed', 60_000);
  const code = 'export default (word: string) => word;';
  const reduce = 'export default (words: string[]) => words;';
  const module = 'export default (a: string, b: string) => a === b;';
  await page.write('Code', code);
  await page.write('Reduce step', reduce);
  await page.toggle('Check the results');
  await page.fillAll({ Input: 'a', 'Results agree if': 'module', Comparison: module });
  const button = await page.find('button', 'Submit job');
  for (const _ of ['click', 'double click']) fireEvent.click(button);
  await page.shows('Code and arguments');
  expect(lull.jobs()).toHaveLength(1);
  const { id } = lull.jobs()[0]!;
  await page.expand('Code and arguments');
  for (const text of [code, reduce, module]) await page.shows(text);

  const other = openPage(net, net.tabs[1]!, `/jobs/${id}`);
  await other.expand('Details');
  await other.expand('Code and arguments');
  await other.shows(/\(word +\) => word;\s*This is the JavaScript that runs/);
  await other.stopsShowing(/sourceMappingURL|: string/);

  await openPage(net, net.tabs[1]!, `/jobs/new?from=${id}`).shows('Cloned from Typed');
  const { draft } = draftStore.current();
  expect([draft.code.js, draft.reduce, draft.checking.module]).toEqual([code, reduce, module]);
});

test('checkpoints are suggested after a trial with a long item, until the code has them', async () => {
  const { page } = await openForm('Long', 10_500);
  await page.write('Code', 'export default (item) => item;');
  await page.fill('Input', 'one');
  await page.click('Try on three items here');
  const trial = page.part('region', 'Trial run');
  await trial.shows('await task.checkpoint(state)');
  await page.write('Code', 'export default (item, task) => task.checkpoint(item);');
  await trial.stopsShowing('task.checkpoint');
});

test('a stopped trial frees its sandbox at once', async () => {
  const { page } = await openForm('Stopped', 15_000);
  await page.fill('Input', 'one');
  const trial = page.part('region', 'Trial run');
  // A tab has room for only two trials.
  for (const _ of [1, 2, 3]) {
    await page.click('Try on three items here');
    await trial.shows('Running three items');
    await trial.click('Stop');
    await trial.stopsShowing('Running three items');
  }
  await page.click('Try on three items here');
  await trial.shows('#0');
});

test.each([
  ['Try on three items here', '#0'],
  ['Submit job', 'Clone and edit'],
])('“%s” waits for a kernel that is still starting', async (button, outcome) => {
  const net = await TestNetwork.open('early', { groups: 0 });
  const tab = await net.join('tab', true, { sandbox: evaluatingSandbox(net.clock) });
  let bus: Bus;
  const ready = net.clock.sleep(10_000).then(() => void (bus = tab.kernel.bus));
  vi.spyOn(tab.lull, 'ready', 'get').mockReturnValue(ready);
  const trials = trialSource(() => bus);
  const page = openPage(net, tab, '/jobs/new', { trials });
  draftStore.change(emptyDraft);
  await page.fill('Name', 'Early');
  await page.fill('Input type', 'generator');
  await page.fill('Input', 'yield 1;');
  await page.click(button);
  await page.shows(outcome);
});

test('a trial runs the reduce step over its results', async () => {
  const net = await TestNetwork.open('reduced', { groups: 0 });
  const tab = await net.join('tab', true, { sandbox: evaluatingSandbox(net.clock) });
  const page = openPage(net, tab, '/jobs/new');
  draftStore.change(emptyDraft);
  await page.fill('Input', 'a\nb\nc\nd\ne');
  await page.write('Reduce step', 'export default (all: string[]) => all.join("+");');
  await page.click('Try on three items here');
  await page.part('region', 'Trial run').shows(/over only 3 results.*a\+c\+e/);
  await page.write('Reduce step', 'export default (all) => all.sum();');
  await page.click('Try again');
  await page.shows('The reduce step failed. TypeError');
});

test('a saved job that is dropped on the code is opened, and other JSON is shared', async () => {
  const { page } = await openForm('Dropped');
  const drop = async (file: File) =>
    fireEvent.drop(await page.field('Name'), {
      dataTransfer: { types: ['Files'], items: [], files: [file] },
    });
  const saved = await page.download('Save as file');
  await drop(new File(['[1]'], 'rates.json'));
  await page.shows('Every item can read rates.json');
  const dataTransfer = { types: ['Files'], items: [], files: [new File(['1'], 'train.py')] };
  fireEvent.drop(await page.field('Object link or id'), { dataTransfer });
  await page.shows(/task\.\w+\(.train\.py/);
  await drop(new File([saved], 'renamed.json'));
  await page.shows('Opened from renamed.json');
});

test('a workbook asks for its sheet, and shows typed cells and notes', async () => {
  const { page } = await openForm('Workbook');
  const workbook = readFileSync(`${import.meta.dirname}/../../data/text/testing/samples.xlsx`);
  await page.fill('Input type', 'table');
  await page.chooseFiles('Table file', new File([workbook], 'samples.xlsx'));
  await page.click('Samples', 'radio');
  await page.shows('That is 2 items.');
  expect((await page.field('Type of ok')).value).toBe('boolean');
  await page.find('cell', '2024-03-05');
  await page.part('list', 'Notes on the table').shows('"#DIV/0!" in row 2');
});

test('every option reaches the job, and a clone of the job shows it again', async () => {
  const { net, lull, page } = await openForm('Options', 60_000);
  const fields = {
    'Input type': 'range',
    Input: '5..9',
    Purpose: 'Counts sheep',
    'Project link': 'https://example.org/sheep',
    'Item timeout': '2',
    'Time limit': '30',
    Memory: '256',
    Priority: '7',
    Retention: '3',
    Seed: 'wool',
    Method: '3',
    'Results agree if': 'close',
    Tolerance: '0.001',
  };
  const reduce = 'export default (values) => values.length;';
  await page.toggle('Check the results');
  await page.fillAll({ ...fields, Priority: '101' });
  await page.click('Submit job');
  await page.shows('The priority must be an integer');
  await page.fill('Priority', '7');
  await page.stopsShowing('The priority must be an integer');
  await page.write('Arguments', '{"legs":4}');
  await page.write('Reduce step', reduce);
  await page.chooseFiles('Shared files', new File(['baa'], 'a.txt'), new File(['moo'], 'b.txt'));
  await page.click('Remove b.txt');

  const { id, manifest, priority } = await submit(page);
  expect(manifest).toMatchObject({
    input: { kind: 'range', offset: 5, items: 4 },
    purpose: { text: 'Counts sheep', link: 'https://example.org/sheep' },
    itemMs: 120_000,
    totalMs: 1_800_000,
    memoryMiB: 256,
    seed: 'wool',
    redundancy: 3,
    close: 0.001,
    shared: [{ role: 'data', path: 'a.txt', bytes: 3 }],
  });
  expect((manifest.expires - manifest.createdAt) / 86_400_000).toBeCloseTo(3);
  const job = lull.jobs()[0]!;
  expect([priority, job.open, job.args]).toEqual([7, false, { legs: 4 }]);
  expect(await net.settle(job.source())).toMatchObject({ reduce });

  const clone = openPage(net, net.tabs[0]!, `/jobs/new?from=${id}`);
  await clone.shows('Cloned from Options');
  await clone.holds({ ...fields, Name: 'Options', 'Check the results': true, 'Keep open': false });
});

test('a table is submitted with the chosen separator, types and rows', async () => {
  const { net, lull, page } = await openForm('Table', 60_000);
  await page.fillAll({ 'Input type': 'table', Input: 'id;dose\n1;5\n2;6\n3;7' });
  await page.fill(/^Separator/, ',');
  await page.shows('3 rows, 1 column');
  await page.fill(/^Separator/, ';');
  await page.fill(/^Header/, '0');
  await page.shows('4 rows, 2 columns');
  await page.fill(/^Header/, '1');
  await page.fillAll({ 'Type of id': 'text' });
  await page.toggle('Row 3');
  await page.shows('That is 2 items.');
  const comparator = 'export default (a, b) => a === b;';
  await page.toggle('Check the results');
  await page.fillAll({ 'Results agree if': 'module', Comparison: comparator });

  expect((await submit(page)).manifest).toMatchObject({ redundancy: 'adaptive', comparator });
  expect(await net.settle(lull.jobs()[0]!.inputs(0, 2))).toMatchObject([
    { id: '1', dose: 5 },
    { id: '3', dose: 7 },
  ]);
});

test('a program is submitted with its command line, a file in chunks and an audit', async () => {
  const { net, lull, page } = await openForm('Program', 60_000);
  // Only `_start` and a memory.
  const wasm = Buffer.from(
    'AGFzbQEAAAABBAFgAAADAgEABQMBAAEHEwIGbWVtb3J5AgAGX3N0YXJ0AAAKBAECAAs=',
    'base64',
  );
  await page.toggle('Program');
  await page.chooseFiles('Programs', new File([wasm], 'tree.wasm'));
  await page.find('button', 'Remove tree');
  await page.toggle('Log file access');
  await page.toggle('Check the results');
  await page.fillAll({
    'Command line': 'tree -v',
    'Input type': 'file',
    Method: 'audited',
    Detects: '0.001',
  });
  await page.chooseFiles('Input file', new File([new Uint8Array(5_000)], 'zeros.bin'));
  await page.toggle('chunks of');
  await page.fillAll({ 'Chunk size in kB': '2' });

  expect((await submit(page)).manifest).toMatchObject({
    runtime: 'wasi',
    input: { kind: 'chunks', bytes: 2_048 },
    layers: [{ kind: 'meter' }],
    redundancy: 'audited',
    wrongMax: 0.001,
  });
  expect(await net.settle(lull.jobs()[0]!.source())).toMatchObject({ code: 'tree -v' });
});

test('a draft comes back from the list, from its file and from its link', async () => {
  const { page } = await openForm('Mine');
  const mine = { Name: 'Mine', 'Input type': 'json', Input: '[1, 2]' };
  await page.fillAll(mine);
  const saved = await page.download('Save as file');
  await page.click('Copy link');
  await page.shows('Link copied.');
  const [template] = templates;
  await page.part('group', 'Templates').click(template!.name);
  await page.holds({ Name: template!.name });
  await page.part('region', 'Drafts').click(/^Mine/);
  await page.holds(mine);

  await page.fill('Input type', 'files');
  await page.chooseFiles('Input files', new File(['a'], 'a.txt'), new File(['b'], 'b.txt'));
  await page.shows(/2 files.*a\.txt to b\.txt/);
  await page.click('Remove all');
  await page.stopsShowing('a.txt');
  await page.chooseFiles('Code, a program or a saved job', new File([saved], 'mine.lull.json'));
  await page.holds(mine);

  await page.fill('Input', '[]');
  followLink(`${await navigator.clipboard.readText()}.`);
  await page.shows('Read its code before you run it: opening a link runs nothing.');
  await page.holds(mine);

  await page.fill('Name', 'Doomed');
  await page.click('Delete draft');
  await page.part('dialog').click('Delete');
  await page.part('region', 'Drafts').stopsShowing('Doomed');
});

test('a new table starts without choices, and a saved job asks for its file by name', async () => {
  const { page } = await openForm('Tables');
  await page.fillAll({ 'Input type': 'table', Input: 'id,n\n1,5\n2,6' });
  await page.fill('Type of id', 'text');
  await page.toggle('Row 3');
  await page.fill('Input', 'id,n\n7,1\n8,2\n9,4');
  await page.shows('That is 3 items.');
  await page.holds({ 'Type of id': 'number' });

  const file = new File(['id,n\n1,1\n2,3\n3,9\n4,2\n5,8'], 'all.csv');
  await page.chooseFiles('Table file', file);
  await page.shows('That is 5 items.');
  await page.toggle('Row 2');
  const saved = new File([await page.download('Save as file')], 'tables.lull.json');
  await page.chooseFiles('Code, a program or a saved job', saved);
  await page.shows('Choose all.csv again');
  await page.chooseFiles('Input', file);
  await page.shows('That is 4 items.');
});

/** As a browser's folder picker gives it. */
const fileAt = (path: string) =>
  Object.defineProperty(new File([path], path.split('/').at(-1)!), 'webkitRelativePath', {
    value: path,
  });

// The form has no names, and takes one folder at a time.
const folderCases = casesFor().flatMap(({ name, shared, sent }) => {
  const [folder] = Array.isArray(shared) && shared.length === 1 ? shared : [];
  const paths = table.files.filter((path) => path.startsWith(`${folder}/`));
  const hasLinks = Object.keys(table.links).some((path) => path.startsWith(`${folder}/`));
  return paths.length > 0 && !hasLinks ? [{ name, paths, sent }] : [];
});

test.each(folderCases)('as in every client, $name', async ({ paths, sent }) => {
  const { page } = await openForm('Folder');
  await page.fillAll({ 'Input type': 'json', Input: '[1]' });
  await page.chooseFiles('Shared folder', ...paths.toReversed().map(fileAt));
  await page.shows(sent![0]!);
  expect((await submit(page)).manifest).toMatchObject({ shared: sent!.map((path) => ({ path })) });
});

test('the sample with a model names the files that it lacks, until their folder is shared', async () => {
  const { page } = await openForm('Model');
  const share = (...paths: string[]) =>
    page.chooseFiles('Shared folder', ...paths.map((path) => fileAt(`all-MiniLM-L6-v2/${path}`)));
  await page.click('Similar sentences');
  await page.shows('not chosen yet');
  await share('config.json', 'tokenizer.json', 'tokenizer_config.json');
  await page.shows(/tokenizer_config.json \d+/);
  await page.click('Try on three items here');
  await page.shows('The job still needs all-MiniLM-L6-v2/onnx/model.onnx.');
  await share('onnx/model.onnx');
  await page.stopsShowing('not chosen yet');
});

test('a large folder is summarised, tried and packed', async () => {
  const { page } = await openForm('Large');
  await page.fillAll({ 'Input type': 'json', Input: '[111]' });
  const files = Array.from({ length: 600 }, (_, n) => fileAt(`data/${n}.txt`));
  await page.chooseFiles('Shared folder', ...files);
  await page.shows('600 files');
  await page.stopsShowing('data/599.txt');
  await page.click('Try on three items here');
  await page.part('region', 'Trial run').shows('#0 111');
  expect((await submit(page)).manifest).toMatchObject({
    shared: [{ role: 'listing' }, { role: 'pack' }],
  });
});

test('a table is previewed, corrected, computed, and returned with its columns', async () => {
  const net = await TestNetwork.open('doses', { groups: 0 });
  const tab = await net.join('tab', true, { sandbox: evaluatingSandbox(net.clock) });
  const page = openPage(net, tab, '/jobs/new');
  draftStore.change(emptyDraft);
  await page.fillAll({
    Name: 'Doses',
    'Input type': 'table',
    Input: 'Trial of May\n\nid;2020;dose\n007;1,234;a\n008;5,678;b\n009;9;c\nSum;15,912;\n',
  });
  await page.part('list', 'Notes on the table').shows('Trial of May');
  await page.click('Submit job');
  await page.shows('The table needs your decision');
  await page.click(/A comma/, 'radio');
  const preview = page.part('region', 'Table preview');
  await preview.find('cell', '1.234');
  await page.shows('That is 3 items.');
  await page.fill('Type of id', 'number');
  await preview.find('cell', '7');
  await page.toggle('Row 6');
  await page.shows('That is 2 items.');
  await page.write(
    'Code',
    'export default (row) => { if (row.id > 7) throw new Error("too much"); return 2 * row[2020]; }',
  );

  await submit(page);
  await net.settle(tab.lull.jobs()[0]!.done);
  expect(await page.download('Download CSV')).toBe(
    'id,2020,dose,result,error\r\n007,1.234,a,2.468,\r\n008,5.678,b,,too much\r\n',
  );
});

test('the failed items are tried and rerun with fixed code, and complete the table', async () => {
  const net = await TestNetwork.open('rerun', { groups: 0 });
  const tab = await net.join('tab', true, { sandbox: evaluatingSandbox(net.clock) });
  const code = 'export default ({ x }) => { if (x < 0) throw new Error("negative"); return x; }';
  const job = await net.settle(tab.lull.submit({ code, inputs: { table: 'x\n1.0\n-2.50\n3\n' } }));
  await net.settle(job.done);
  const page = openPage(net, tab, `/jobs/${job.id}`);
  await page.click('Edit and rerun the failed items');
  await page.shows('1 item of map');
  await page.write('Code', 'export default ({ x }, { index }) => `${-x} at ${index}`');
  await page.click('Try on three items here');
  await page.part('region', 'Trial run').shows('2.5 at 1');
  const { id } = await submit(page);

  await net.settle(tab.lull.job(id)!.done);
  const reloaded = openPage(net, tab, `/jobs/${id}`);
  await reloaded.shows('1 rerun from an earlier job');
  await reloaded.part('table', 'Results').shows(/01\.01.*2\.5 at 1.*233/);
  fireEvent.keyDown(await reloaded.find('application', /^Work of/), { key: 'Home' });
  await reloaded.part('region', 'Timeline').shows('1 item from item 1');
  expect(await reloaded.download('Download CSV')).toBe(
    'x,result,error\r\n1.0,1,\r\n-2.50,2.5 at 1,\r\n3,3,\r\n',
  );
  await reloaded.click('an earlier job', 'link');
  await reloaded.shows('1 of 3 items failed');
  await reloaded.click('Delete job');
  await reloaded.part('dialog').shows('The rerun map will lose its earlier results.');
});
