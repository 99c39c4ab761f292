import * as v from 'valibot';
import { describe, expect, it } from 'vitest';
import { inputFromFiles } from '../files/input-from-files.ts';
import {
  validateInput,
  emptyInput,
  itemCount,
  rangeOf,
  type InputDraft,
  type TextKind,
} from './input-draft.ts';
import { inputFromSaved, savedInput, savedInputSchema } from './input-serialization.ts';

const text = (kind: TextKind, value: string): InputDraft => ({
  ...emptyInput,
  kind,
  text: { ...emptyInput.text, [kind]: value },
});

describe('input validation', () => {
  it.each([
    ['0..1000', [0, 1000]],
    [' 7 ', [0, 7]],
    ['-3..4', [-3, 4]],
    ['1_000 to 2_000', [1000, 2000]],
    ['5-9', [5, 9]],
    ['1..2..3', null],
    ['1.5..3', null],
  ])('parses the range %j', (written, range) => expect(rangeOf(written)).toEqual(range));
  it('counts items before anything is sent', () => {
    expect(itemCount(text('range', '0..1000'))).toBe(1000);
    expect(itemCount(emptyInput)).toBeNull();
  });
  it('splits a file or an object into lines or chunks', () => {
    const id = 'ab'.repeat(32);
    const file = new File(['x'.repeat(5_000)], 'a.bin');
    expect(validateInput({ ...emptyInput, kind: 'file', file })).toEqual({
      file,
      chunkBytes: null,
    });
    const chunks = { ...emptyInput, kind: 'file', file, split: 'chunks', chunkKiB: '2' } as const;
    expect(validateInput(chunks)).toEqual({ file, chunkBytes: 2_048 });
    expect(itemCount(chunks)).toBe(3);
    expect(validateInput(text('object', `see https://lull.example/data/${id}`))).toEqual({
      object: id,
      chunkBytes: null,
    });
  });
});

describe('a table', () => {
  it('yields its rows once all questions are answered', () => {
    const table = text('table', 'id;x\na;1,234\n');
    expect(validateInput(table)).toMatchObject({
      message: expect.stringContaining('Which is the decimal sign?'),
    });
    const message = { ...table, tableOptions: { decimal: ',' } } as const;
    expect(validateInput(message)).toEqual({
      rows: 1,
      sample: [{ id: 'a', x: 1.234 }],
      table: { table: 'id;x\na;1,234\n', decimal: ',' },
    });
    expect(itemCount(message)).toBe(1);
    expect(inputFromSaved(v.parse(savedInputSchema, savedInput(message)))).toEqual(message);
    expect(validateInput(text('table', 'a,b\n1,"2'))).toMatchObject({
      message: expect.stringContaining('Line 2'),
    });
  });
});

describe('files dropped on the input', () => {
  const picked = (...names: string[]) =>
    names.map((name) => ({
      path: name,
      file: new File(['a,b\n1,2\n'], name.replace(/^.*\//, '')),
    }));
  const taken = async (draft: InputDraft, ...names: string[]) => ({
    ...draft,
    ...(await inputFromFiles(draft, picked(...names))),
  });

  it('select the input type by their file type', async () => {
    expect(await taken(emptyInput, 'a.CSV')).toMatchObject({
      kind: 'table',
      tableFile: { name: 'a.CSV' },
    });
    expect(await taken(emptyInput, 'a.log')).toMatchObject({
      kind: 'file',
      file: { name: 'a.log' },
    });
    const several = await taken(emptyInput, 'x/s10.fa', 'x/s2.fa', 'x/.DS_Store');
    expect(several.itemFiles.map(({ name }) => name)).toEqual(['s2.fa', 's10.fa']);
    expect((await taken(several, 'b.csv')).itemFiles).toHaveLength(3);
    await expect(inputFromFiles(emptyInput, [])).rejects.toThrow(
      'The selection contains no usable files.',
    );
  });

  it('become one item each, unless one is too large', () => {
    const mebibyte = new Blob([new Uint8Array(2 ** 20)]);
    const itemFiles = [
      new File(['A'], 'a.fa'),
      new File(Array.from<Blob>({ length: 513 }).fill(mebibyte), 'b.fa'),
    ];
    expect(validateInput({ ...emptyInput, kind: 'files', itemFiles })).toMatchObject({
      message: expect.stringContaining('b.fa is too large'),
    });
    expect(
      validateInput({ ...emptyInput, kind: 'files', itemFiles: itemFiles.slice(0, 1) }),
    ).toEqual({ items: itemFiles.slice(0, 1) });
  });
});

it('files of one name in two folders are told apart, and each is added once', async () => {
  const picked = ['control/counts.txt', 'treated/counts.txt'].map((path) => ({
    path,
    file: new File(['1'], 'counts.txt', { lastModified: 1 }),
  }));
  const draft = { ...emptyInput, ...(await inputFromFiles(emptyInput, picked)) };
  const { itemFiles } = await inputFromFiles(draft, picked);
  expect(itemFiles!.map(({ name }) => name)).toEqual(picked.map(({ path }) => path));
});
