import fs, {
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  rm,
  stat,
  symlink,
  writeFile,
} from 'node:fs/promises';
import { syncBuiltinESMExports } from 'node:module';
import { constants, tmpdir } from 'node:os';
import { join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, test, vi } from 'vitest';
import { table } from '../../client/node/testing/shared-folder-cases.ts';
import { OutputFileWriter } from './output-file-writer.ts';

const root = await mkdtemp(join(tmpdir(), 'lull-out-'));
afterAll(() => rm(root, { recursive: true }));

const newFolder = () => mkdtemp(join(root, 'out-'));
const note = (index: number, path = 'note') => ({ index, path, bytes: Buffer.from(String(index)) });
const writerOf = (out: string, names: readonly string[]) =>
  new OutputFileWriter(out, {
    nameOf: (index) => names[index],
    renamed: () => undefined,
    backedUp: () => undefined,
  });

/** The item that each folder holds. */
async function written(
  names: readonly string[],
  indices = [...names.keys()],
  folder?: string,
): Promise<Record<string, number>> {
  const out = folder ?? (await newFolder());
  const writer = writerOf(out, names);
  for (const index of indices) await writer.write(note(index));
  const folders = (await readdir(out, { withFileTypes: true })).filter((entry) =>
    entry.isDirectory(),
  );
  return Object.fromEntries(
    await Promise.all(
      folders.map(
        async ({ name }) =>
          [name, Number(await readFile(join(out, name, 'note'), 'utf8'))] as const,
      ),
    ),
  );
}

/** Makes two spellings one entry, unless the file system is case-insensitive already. */
const alias = (target: string, path: string) =>
  symlink(target, path).catch((error: unknown) => expect(error).toMatchObject({ code: 'EEXIST' }));

const refusedOutputs = table.outputs.filter(({ is }) => is === 'refused');
const otherOutputs = table.outputs.filter(({ is }) => is !== 'refused');

test.each(refusedOutputs)('$path is refused, as in every client', async ({ path }) => {
  await expect(writerOf(await newFolder(), []).write(note(0, path))).rejects.toThrow('not valid');
});

test.each(otherOutputs)('$path is written, and is not executable', async ({ path }) => {
  const out = await newFolder();
  await mkdir(join(out, '0'));
  for (const name of table.executables) await writeFile(join(out, '0', name), '', { mode: 0o755 });
  await writerOf(out, []).write(note(0, path));
  expect(await readFile(join(out, '0', path), 'utf8')).toBe('0');
  expect((await stat(join(out, '0', path))).mode & 0o111).toBe(0);
});

test('a fallback never takes the name of another item', async () => {
  expect(await written(['a/1', 'b/1'])).toEqual({ 1: 0, 'item-1': 1 });
  expect(await written(['a/x', 'b/x', '1'])).toEqual({ x: 0, 'item-1': 1, 1: 2 });
});

test('an unfinished item keeps its name', async () => {
  expect(await written(['a/x', 'b/x'], [1])).toEqual({ 1: 1 });
});

test('every item has its own folder, whatever the names', async () => {
  const name = fc.constantFrom(
    '0',
    '1',
    '2',
    'a/1',
    'item-1',
    'item-2',
    'x',
    'X',
    'b/x',
    '',
    '..',
    'é'.repeat(200),
  );
  await fc.assert(
    fc.asyncProperty(fc.array(name, { maxLength: 8 }), async (names) => {
      expect(new Set(Object.values(await written(names)))).toEqual(new Set(names.keys()));
    }),
    { seed: 38, numRuns: 60 },
  );
});

test('items whose names the file system treats as equal get separate folders', async () => {
  const out = await newFolder();
  await mkdir(join(out, 'Co'));
  await alias('Co', join(out, 'CO'));
  expect(await written(['Co', 'CO'], [0, 1], out)).toEqual({ Co: 0, 1: 1 });
});

test('files of one item whose names the file system treats as equal are refused', async () => {
  const out = await newFolder();
  const writer = writerOf(out, ['x']);
  await writer.write(note(0, 'a'));
  await alias('a', join(out, 'x', 'A'));
  await expect(writer.write(note(0, 'A'))).rejects.toThrow('would overwrite');
});

test('lull results does not overwrite what lull run wrote under a numeric name', async () => {
  const out = await newFolder();
  await written(['1', '2'], [0], out);
  const writer = new OutputFileWriter(out, {
    nameOf: () => undefined,
    renamed: () => undefined,
    backedUp: () => undefined,
    isNameOfAnother: async () => true,
  });
  await expect(writer.write(note(1))).rejects.toThrow('Use a new folder');
});

test('a full disk is named as the cause, and leaves only whole files', async () => {
  const out = await newFolder();
  const writer = writerOf(out, []);
  await writer.write(note(0, 'whole'));
  const spy = vi.spyOn(fs, 'writeFile').mockImplementation(async (file) => {
    spy.mockRestore();
    syncBuiltinESMExports();
    await writeFile(file, '');
    throw Object.assign(new Error(), { errno: -constants.errno.ENOSPC, syscall: 'write' });
  });
  syncBuiltinESMExports();
  await expect(writer.write(note(0, 'cut'))).rejects.toThrow(
    'cut cannot be written: no space left on device.',
  );
  expect(await readdir(join(out, '0'))).toEqual(['whole']);
});
