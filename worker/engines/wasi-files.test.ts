// What a command's result says about its files, from manifest version 5 on.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import { makeMachine } from '../machine/machine-state.ts';
import { restoreSnapshot, Snapshots } from '../machine/snapshot-codec.ts';
import { compiled, pythonBytes } from '../machine/testing/programs.ts';
import { cappedModule, pagesOf } from '../sandbox/wasm-memory-limit.ts';
import type { CommandResult } from './command-result.ts';
import type { Program } from './engine.ts';
import { openCommand } from './testing/open-command.ts';

let python: Uint8Array;
beforeAll(async () => void (python = cappedModule(await pythonBytes(), pagesOf(64))));

const modified = Date.UTC(2019, 4, 4, 12);
const scan = () => new File(['scan'], 'data/scan.dat', { lastModified: modified });
const sharedPaths = ['ref/a.fa', 'ref/.hidden', 'scan.dat'];

const programs = new Map<string, Promise<Program>>();

const opened = (code: string) =>
  openCommand(python, {
    code,
    version: 5,
    shared: [
      { role: 'program', path: 'python', bytes: python.length },
      ...sharedPaths.map((path) => ({ role: 'data' as const, path, bytes: 4, modified })),
    ],
    read: async (file) => new Uint8Array(file === 0 ? python : Buffer.from('scan')),
  });

/** Runs a Python script, with `os` imported, on the file. Every shared file holds "scan". */
async function ran(script: string, rest = '', file = scan()) {
  if (!programs.has(rest)) programs.set(rest, opened(`python -SI -c {script} {file} ${rest}`));
  const item = { script: `import os\n${script}`, file };
  const program = await programs.get(rest)!;
  const { files, ...result } = (await program.run(item, { index: 0 })) as CommandResult;
  const texts = Object.entries(files).map(async ([path, file]) => [path, await file.text()]);
  return { ...result, files: Object.fromEntries(await Promise.all(texts)) as object };
}

test.each([
  ['open("scan.dat").read(); open("scan.dat", "r+")', '', {}],
  ['open("scan.dat", "a").write("ned")', '', { 'scan.dat': 'scanned' }],
  ['os.truncate("scan.dat", 2)', '', { 'scan.dat': 'sc' }],
  ['open("new", "w").write("x"); os.rename("new", "ref/a.fa")', '', { 'ref/a.fa': 'x' }],
  ['os.mkdir("d"); open("d/log", "w"); open("out/tree", "w")', '', { 'd/log': '', tree: '' }],
  ['open("scratch", "w"); os.remove("scratch"); open("/tmp/junk", "w")', '', {}],
  [
    'os.chdir("/tmp"); open("tree.nwk", "w"); open("junk", "w")',
    '-o/tmp/tree',
    { 'tmp/tree.nwk': '' },
  ],
  ['print(open("scan.dat").read())', '> {file}', { 'scan.dat': 'scan\n' }],
  ['print(1)', '> ../trees/{file.}.nwk', { 'trees/scan.nwk': '1\n' }],
  ['print(1)', '> /dev/null', {}],
])('the result has the files that are written: %s %s', async (script, rest, files) => {
  const result = await ran(script, rest);
  expect([result.files, result.fileAccess?.removed ?? []]).toEqual([files, []]);
});

test('two files that would have one name in the result fail the item', async () => {
  await expect(ran('open("a", "w"); open("out/a", "w")')).rejects.toThrow('both "a" and "out/a"');
});

test('misses, listings and removals are reported, but not those of outputs', async () => {
  const { files, fileAccess } = await ran(`
for path in "scan.dat.cal", "../up/x", "./a/../b", "made", "out/tree": os.path.exists(path)
try: open("results/x", "w")
except OSError: pass
os.close(os.open("/tmp/db", os.O_RDWR | os.O_CREAT)); open("/tmp/log", "a"); open("out/tree", "w")
os.mkdir("made"); [os.listdir(path) for path in ["ref", "out"] * 2]
os.rename("scan.dat", "scan.old"); os.remove("ref/.hidden")`);
  expect(files).toEqual({ tree: '', 'scan.old': 'scan' });
  expect(fileAccess).toEqual({
    missing: ['scan.dat.cal', '../up/x', 'b', 'results', 'tmp/db'],
    listed: [['ref', ['a.fa']]],
    removed: ['scan.dat', 'ref/.hidden'],
  });
});

test('too many misses count as a listing of their folder, and too many names are counted', async () => {
  const { fileAccess } = await ran(`
for n in range(10_001): os.path.exists(f"ref/no/{n}")
for n in range(1_000): open(f"ref/{n}", "w")`);
  expect([fileAccess!.missing.length, fileAccess!.listed]).toEqual([10_000, [['ref', 1_001]]]);
});

test("Python's imports are no listing", async () => {
  const imports = 'import sys; sys.path.insert(0, "."); import random';
  expect((await ran(imports)).fileAccess).toBeUndefined();
  const { fileAccess } = await ran(`${imports}; os.listdir()`);
  expect(fileAccess!.listed).toEqual([['.', ['ref', 'scan.dat']]]);
});

test('a failure names a missing file that the command names', async () => {
  await expect(ran('open("db.fa")', '--db=db.fa')).rejects.toThrow(
    /It did not find db\.fa\. .*--shared/,
  );
});

test("a failure names the missing folder of the command's output", async () => {
  await expect(ran('open("trees/a", "w")', 'trees/a')).rejects.toThrow('no folder trees. Write to');
});

test('a write to a shared file fails the item, even if the program ignores the error', async () => {
  const tries = (mode: string) => ran(`try: open("ref/a.fa", "${mode}")\nexcept OSError: pass`);
  for (const mode of ['a', 'w']) await expect(tries(mode)).rejects.toThrow('shared file ref/a.fa');
  expect(await tries('r+')).toMatchObject({ exitCode: 0 });
});

test('inputs have their own dates', async () => {
  const script = 'print(os.path.getmtime("ref/a.fa"), os.path.getmtime("b"))';
  const { stdout } = await ran(script, '', new File([], 'b', { lastModified: 1_500 }));
  expect(stdout).toBe(`${modified / 1_000}.0 1.5\n`);
});

test("an item's file may be shared too, but not another of its name", async () => {
  const other = new File(['scan'], 'scan.dat', { lastModified: modified + 1 });
  await expect(ran('', '', other)).rejects.toThrow('the same name as a shared file');
});

test('an item that is never read fails, unless it may count repetitions', async () => {
  const open = async (main: string) => openCommand(await compiled(main), { version: 5 });
  const [ignores, reads] = [await open(''), await open('fd_read(0, piece, 1, piece + 8);')];
  const task = { index: 0 };
  for (const item of [scan(), '0.5'])
    await expect(ignores.run(item, task)).rejects.toThrow('did not read the item');
  for (const item of [5, '5']) expect(await ignores.run(item, task)).toMatchObject({ exitCode: 0 });
  expect(await reads.run('0.5', task)).toMatchObject({ exitCode: 0 });
});

test('the record of missed files moves with a running item', () => {
  const machine = makeMachine({ watched: true, outputMax: 0, filesMax: 0, sideBySide: true });
  machine.watch!.missing.add('scan.dat.cal');
  const saved = concatBytes(new Snapshots().take(machine, new Map(), null).parts);
  expect(restoreSnapshot([saved]).machine.watch).toEqual(machine.watch);
});
