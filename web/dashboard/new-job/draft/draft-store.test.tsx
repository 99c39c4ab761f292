import 'fake-indexeddb/auto';
import { deleteDB, openDB } from 'idb';
import { afterEach, describe, expect, it, vi } from 'vitest';
import { deferred } from '../../../client/sdk/lib/deferred.ts';
import { inputFromFiles } from '../files/input-from-files.ts';
import { inputIfPasted } from '../files/results-file.ts';
import { emptyDraft, type Draft } from './draft.ts';
import { DraftStore } from './draft-store.ts';
import { textInput, validateInput } from './input-draft.ts';
import { forgetDrafts } from './storage/forget-drafts.ts';

const sample: Draft = { ...emptyDraft, name: 'Sample', ...textInput('range', '0..9') };
const club = 'ab'.repeat(32);

async function reload(network = 'public'): Promise<DraftStore> {
  const store = new DraftStore();
  await store.start(network);
  return store;
}

function newTab(network?: string): Promise<DraftStore> {
  sessionStorage.clear();
  return reload(network);
}

async function write(store: DraftStore, part: Partial<Draft>): Promise<DraftStore> {
  store.change(part);
  await store.saved();
  return store;
}

const namesIn = (store: DraftStore) =>
  store
    .current()
    .list.filter(({ hasWork }) => hasWork)
    .map(({ name }) => name)
    .toSorted();

async function switchTo(store: DraftStore, name: string): Promise<Draft> {
  await store.switchTo(store.current().list.find((head) => head.name === name)!.id);
  return store.current().draft;
}

async function rowsIn(table: string): Promise<number> {
  const database = await openDB('lull-drafts');
  return database.count(table).finally(() => database.close());
}

/** Every write to these tables fails until the mock is restored. */
function fillDisk(tables = ['heads', 'drafts', 'chunks']) {
  // oxlint-disable-next-line unbound-method -- it is called with its receiver
  const { put } = IDBObjectStore.prototype;
  return vi.spyOn(IDBObjectStore.prototype, 'put').mockImplementation(function (
    this: IDBObjectStore,
    ...args
  ) {
    if (tables.includes(this.name)) throw new DOMException('Full.', 'QuotaExceededError');
    return put.apply(this, args);
  });
}

afterEach(async () => {
  vi.restoreAllMocks();
  await deleteDB('lull-drafts');
  localStorage.clear();
  sessionStorage.clear();
});

describe('a reload', () => {
  it('keeps all text and the files of every input type', async () => {
    const large = 'a line\n'.repeat(700_000);
    const items = ['a/x.txt', 'b/y.txt'].map((path) => ({ path, file: new File([path], 'x') }));
    const text = { ...emptyDraft.text, lines: large, table: 'hidden,rows' };
    await write(await newTab(), {
      ...(await inputFromFiles(emptyDraft, items)),
      ...inputIfPasted(
        '{"job":{"name":"J","state":"done","items":1},"results":[{"index":0,"tookMs":1,"value":7}]}',
      ),
      kind: 'table',
      text,
      file: new File([large], 'large.txt', { lastModified: 5 }),
      tableFile: { name: 't.csv', bytes: new TextEncoder().encode('n\n1') },
      files: [{ role: 'data', path: 'empty', bytes: 0, from: new File([], 'empty') }],
    });
    const { draft } = (await reload()).current();
    expect(JSON.stringify(draft.text) === JSON.stringify(text)).toBe(true);
    expect((await draft.file!.text()) === large).toBe(true);
    expect(draft).toMatchObject({
      file: { name: 'large.txt', lastModified: 5 },
      files: [{ from: { name: 'empty' } }],
      download: { results: [{ value: 7 }] },
    });
    expect(validateInput(draft)).toMatchObject({ rows: 1 });
    expect((await inputFromFiles(draft, items)).itemFiles).toHaveLength(2);
  });

  it('keeps the last key, although its write has not finished', async () => {
    const store = await write(await newTab(), { name: 'Min', file: new File(['a'], 'a.txt') });
    const neverFinishes = fillDisk();
    await write(store, { name: 'Mine' });
    expect(store.saveNow()).toBe(true);
    neverFinishes.mockRestore();
    const again = await reload();
    await again.saved();
    expect(again.current().draft).toMatchObject({ name: 'Mine', file: { size: 1 } });
    expect([namesIn(await newTab()), localStorage.length]).toEqual([['Mine'], 0]);
  });

  it('names a file that did not fit, and does not take hidden rows in its place', async () => {
    const full = fillDisk(['chunks']);
    const store = await write(await newTab(), {
      ...textInput('table', 'n\n1\n2'),
      tableFile: { name: 'all.csv', bytes: new TextEncoder().encode('n\n3') },
    });
    expect(store.current().problem).toContain('storage is full');
    expect(store.saveNow()).toBe(false);
    full.mockRestore();
    expect(validateInput((await reload()).current().draft)).toEqual({
      message: expect.stringContaining('Choose all.csv again'),
    });
  });

  it('keeps the text if the browser refuses the database', async () => {
    vi.spyOn(indexedDB, 'open').mockImplementation(() => {
      throw new DOMException('No.', 'SecurityError');
    });
    const store = await write(await newTab(), { name: 'Mine' });
    expect(store.current().problem).toContain('does not let this site store it');
    store.saveNow();
    expect((await reload()).current().draft.name).toBe('Mine');
  });
});

describe('samples', () => {
  const open = (store: DraftStore, name: string) =>
    store.fill(async () => ({ draft: { ...sample, name }, from: 'Filled in.' }));

  it('open beside a draft, and stay only once they are edited', async () => {
    const store = await write(await newTab(), { args: '1', name: 'Mine' });
    for (const name of ['First', 'Second']) await open(store, name);
    await write(store, { args: '2' });
    await open(store, 'Third');
    expect(store.current().list).toHaveLength(3);
    expect(await switchTo(store, 'Mine')).toMatchObject({ args: '1' });
    expect(namesIn(await newTab())).toEqual(['Mine', 'Second']);
    await expect.poll(() => rowsIn('drafts')).toBe(2);
  });

  it('that arrive late replace no later choice', async () => {
    const store = await write(await newTab(), { name: 'Mine' });
    const arrival = deferred<{ draft: Draft; from: string }>();
    const late = store.fill(() => arrival.promise);
    expect(store.current().isOpening).toBe(true);
    await switchTo(store, 'Mine');
    arrival.resolve({ draft: sample, from: '' });
    expect(await late).toBeNull();
    expect(store.current()).toMatchObject({ isOpening: false, draft: { name: 'Mine' } });
  });

  it('do not get an edit that was meant for the draft before', async () => {
    const store = await write(await newTab(), { name: 'Mine' });
    const { key } = store.current();
    await open(store, 'Sample');
    store.change({ args: '1' }, key);
    expect([store.current().draft.args, store.draftAt(key)?.args]).toEqual(['', '1']);
    expect(await switchTo(store, 'Mine')).toMatchObject({ args: '1' });
    await store.saved();
  });
});

describe('two tabs with one draft', () => {
  async function twoTabs() {
    const first = await write(await newTab(), { name: 'Both', file: new File(['a'], 'a.txt') });
    return [first, await reload()] as const;
  }

  it('each keep their version, with its files', async () => {
    const [first, second] = await twoTabs();
    await write(first, { name: 'First' });
    await write(second, { name: 'Second' });
    expect([first, second].map((tab) => tab.current().isCopy)).toEqual([false, true]);
    const third = await newTab();
    for (const name of ['First', 'Second'])
      expect(await (await switchTo(third, name)).file!.text()).toBe('a');
  });

  it('lose no edit when the other one submits', async () => {
    const [first, second] = await twoTabs();
    await write(second, { name: 'Edited' });
    expect(first.submitted(first.current().draft)).toBe(true);
    await expect.poll(() => namesIn(first)).toEqual(['Edited']);
  });
});

it('a removed file and a deleted draft leave nothing behind', async () => {
  const [file, item] = [new File(['a'], 'a'), new File(['b'], 'b')];
  const store = await write(await newTab(), { file, itemFiles: [item] });
  await write(store, { file: null });
  expect(await rowsIn('chunks')).toBe(1);
  await store.deleteShown();
  expect(await Promise.all(['heads', 'drafts', 'chunks'].map(rowsIn))).toEqual([0, 0, 0]);
});

it('a draft follows its owner into a private network, stays there, and is forgotten with it', async () => {
  await write(await newTab(), { name: 'Secret' });
  await write(await reload(club), { file: new File(['a'], 'a') });
  const outside = await reload();
  expect(outside.current()).toMatchObject({ draft: { name: '' }, elsewhere: 1 });
  expect([namesIn(outside), namesIn(await newTab(club))]).toEqual([[], ['Secret']]);
  await forgetDrafts(club);
  expect(await Promise.all(['drafts', 'chunks'].map(rowsIn))).toEqual([0, 0]);
});

it('the drafts of 0.6.0 open, and move to the database', async () => {
  const stored = (name: string) =>
    `{"lull":"job","v":1,"name":"${name}","code":"js","otherCode":{"python":"py","wasi":""},
      "files":[{"role":"data","path":"a.csv","bytes":3}],"input":{"kind":"lines","text":"a"}}`;
  sessionStorage.setItem('lull-draft', stored('Own'));
  localStorage.setItem('lull-draft-left', stored('Left'));
  const store = await reload();
  expect(store.current().draft.name).toBe('Own');
  await store.saved();
  const later = await newTab();
  expect([namesIn(later), localStorage.length]).toEqual([['Left', 'Own'], 0]);
  expect(await switchTo(later, 'Left')).toMatchObject({
    code: { js: 'js', python: 'py' },
    text: { lines: 'a' },
    files: [{ path: 'a.csv', from: null }],
  });
});
