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
import { dirname, join } from 'node:path';
import fc from 'fast-check';
import { afterAll, expect, onTestFinished, test, vi } from 'vitest';
import { OutputFileWriter, RefusedFileError } from './output-file-writer.ts';
import { quarantinedPath } from './quarantine.ts';

const root = await mkdtemp(join(tmpdir(), 'lull-out-'));
afterAll(() => rm(root, { recursive: true }));

const newFolder = () => mkdtemp(join(root, 'out-'));
const note = (index: number, path = 'note') => ({ index, path, bytes: Buffer.from(String(index)) });
const writerOf = (out: string, names: readonly string[]) =>
  new OutputFileWriter(out, {
    nameOf: (index) => names[index],
    renamed: () => undefined,
    backedUp: () => undefined,
    quarantined: () => undefined,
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

type Fate = 'written' | 'quarantined' | 'refused';

/** web/python/tests/test_output_writer.py reads it too. A path's first name is the item's. */
const table = JSON.parse(
  await readFile(`${import.meta.dirname}/../../client/node/testing/output-cases.json`, 'utf8'),
) as {
  files: string[];
  executables: string[];
  links: Record<string, string>;
  variables: Record<string, string>;
  refusedOnWindows: string[];
  cases: {
    name: string;
    output: string;
    platform?: NodeJS.Platform;
    is: Fate;
    withOut?: Fate;
    paths: string[];
  }[];
};

async function enterWorkingFolder(platform = process.platform): Promise<string> {
  const cwd = await newFolder();
  for (const name of [...table.files, ...table.executables]) {
    await mkdir(dirname(join(cwd, name)), { recursive: true });
    await writeFile(join(cwd, name), '', { mode: table.files.includes(name) ? 0o644 : 0o755 });
  }
  for (const [name, target] of Object.entries(table.links)) await symlink(target, join(cwd, name));
  for (const [name, path] of Object.entries(table.variables)) vi.stubEnv(name, join(cwd, path));
  vi.spyOn(process, 'cwd').mockReturnValue(cwd);
  vi.spyOn(process, 'platform', 'get').mockReturnValue(platform);
  onTestFinished(() => void vi.unstubAllEnvs().restoreAllMocks());
  return cwd;
}

/** Whether it has the first item's content, and is not executable. */
const isPlainNote = async (file: string) =>
  (await readFile(file, 'utf8').catch(() => '')) === '0' && ((await stat(file)).mode & 0o111) === 0;

test.each(table.cases)('the outputs of every client: $name', async (each) => {
  const out = join(await enterWorkingFolder(each.platform), each.output);
  for (const path of each.paths) {
    const isSpecial = process.platform === 'win32' && table.refusedOnWindows.includes(path);
    const fate = isSpecial ? 'refused' : (each.withOut ?? each.is);
    const [item, ...names] = path.split('/');
    const refused = await writerOf(out, [item!])
      .write(note(0, names.join('/')))
      .then(
        () => false,
        (error: unknown) => error instanceof RefusedFileError,
      );
    expect({
      path,
      refused,
      written: await isPlainNote(join(out, path)),
      quarantined: await isPlainNote(join(out, quarantinedPath(path))),
    }).toEqual({ path, refused: false, written: false, quarantined: false, [fate]: true });
  }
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
    quarantined: () => undefined,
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
