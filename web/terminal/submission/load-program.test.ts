// Tests which files are sent with a job, and under which names.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parseArguments } from '../parse-arguments.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { InputFiles } from '../input/input-files.ts';
import { loadProgram } from './load-program.ts';
import { emptyProgram } from '../testing/empty-program.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-program-'));
  await mkdir(join(folder, 'data/maps'), { recursive: true });
  await writeFile(join(folder, 'data/maps/north.csv'), 'x');
  await writeFile(join(folder, 'data/people.csv'), 'x');
  await writeFile(join(folder, 'a=b.csv'), 'x');
  await writeFile(join(folder, 'tree.wasm'), emptyProgram);
  await writeFile(join(folder, 'linux'), '\x7fELF');
  await writeFile(join(folder, 'job.mjs'), 'export default (n) => n;');
});
afterAll(() => rm(folder, { recursive: true }));

async function program(...argv: string[]) {
  const files = new InputFiles();
  const { shared, programs, code, runtime } = await loadProgram(
    parseArguments(argv, {}) as SubmitCommand,
    files,
    { env: { PATH: `/nowhere:${folder}` }, stderr: process.stderr },
  );
  const named = (refs: typeof shared) =>
    Object.fromEntries(Object.entries(refs).map(([name, file]) => [name, file.name]));
  return { code, runtime, shared: named(shared), programs: named(programs) };
}

test('the modules beside a Python file are sent with it if it imports them, and a shared file wins', async () => {
  await mkdir(join(folder, 'lib'));
  await writeFile(join(folder, 'job.py'), 'import numpy, helpers, settings');
  for (const name of ['settings.py', 'other.py', 'unused.py', 'lib/load.py'])
    await writeFile(join(folder, name), '');
  await writeFile(join(folder, 'helpers.py'), 'from lib.load import rows');
  const { shared } = await program(
    'map',
    join(folder, 'job.py'),
    '--range',
    '0..1',
    '--shared',
    `${join(folder, 'other.py')}=settings.py`,
  );
  expect(shared).toEqual({
    'helpers.py': 'helpers.py',
    'lib/load.py': 'load.py',
    'settings.py': 'other.py',
  });
});

test('a shared folder includes all its files, under a new name if one is given', async () => {
  const { shared } = await program(
    'map',
    join(folder, 'job.mjs'),
    '--shared',
    join(folder, 'data'),
    '--shared',
    join(folder, 'a=b.csv'),
    '--shared',
    `${join(folder, 'data/people.csv')}=who/lives.csv`,
  );
  expect(shared).toEqual({
    'data/maps/north.csv': 'north.csv',
    'data/people.csv': 'people.csv',
    'a=b.csv': 'a=b.csv',
    'who/lives.csv': 'people.csv',
  });
});

test('the program of a command is found as a shell would find it, or at the path given by --program', async () => {
  // A backslash is an escape there, on every system.
  const inCommand = folder.replaceAll('\\', '/');
  expect(await program('run', 'tree -nt {}')).toMatchObject({
    runtime: 'wasi',
    code: 'tree -nt {}',
    programs: { tree: 'tree.wasm' },
  });
  expect(await program('run', `${inCommand}/tree -nt {}`)).toMatchObject({
    code: 'tree -nt {}',
    programs: { tree: 'tree.wasm' },
  });
  expect(await program('run', 'oak {}', '--program', `oak=${inCommand}/tree.wasm`)).toMatchObject({
    programs: { oak: 'tree.wasm' },
  });
  await expect(program('run', 'oak {}')).rejects.toThrow(
    'Cannot find oak.wasm in the working folder or on the PATH. Specify the location: --program oak=path/to/it.wasm',
  );
  expect(
    await program(
      'run',
      `tree {} | ${inCommand}/tree tree | 'oak' > out/{}`,
      '--program',
      `oak=${inCommand}/tree.wasm`,
    ),
  ).toMatchObject({
    code: 'tree {} | tree tree | oak > out/{}',
    programs: { tree: 'tree.wasm', oak: 'tree.wasm' },
  });
  await expect(program('run', 'tree {} | oak | elm')).rejects.toThrow(
    'Cannot find oak.wasm or elm.wasm in the working folder or on the PATH. Specify the location: --program oak=path/to/it.wasm --program elm=path/to/it.wasm',
  );
  await expect(program('run', `${inCommand}/linux {}`)).rejects.toThrow(
    'linux is not a WebAssembly module.',
  );
});

test('--export chooses the function, whose parameters are checked', async () => {
  const file = join(folder, 'prices.ts');
  await writeFile(file, 'export const gross = (price: number, vat = 0.2) => price * (1 + vat);');
  const { code } = await program('map', file, '--export', 'gross');
  expect(code).toContain('lullWithoutTask');
  await expect(program('map', file, '--export', 'net')).rejects.toThrow('It exports "gross".');
  await expect(program('map', 'job.py', '--export', 'net')).rejects.toThrow('only with JavaScript');
});
