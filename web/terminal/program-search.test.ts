import { execFileSync } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';

const paths = ['.', `${delimiter}/bin`, `./${delimiter}/bin`];
// In a process of its own, because Windows does not look at a thread's environment.
const script = `
  import { spawnSync } from 'node:child_process';
  import { excludeWorkingFolder } from '${new URL('program-search.ts', import.meta.url).href}';
  const isFound = () => spawnSync('planted').error?.code !== 'ENOENT';
  for (const PATH of ${JSON.stringify(paths)}) {
    delete process.env.NoDefaultCurrentDirectoryInExePath;
    process.env.PATH = PATH;
    const before = isFound();
    excludeWorkingFolder(process.env);
    console.log(PATH, before, isFound());
  }`;

test('no PATH finds a program in the working folder', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'lull-search-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  for (const name of ['planted', 'planted.exe']) await writeFile(join(cwd, name), '');
  const args = ['--import', import.meta.resolve('tsx'), '--input-type=module', '-e', script];
  expect(execFileSync(process.execPath, args, { cwd, encoding: 'utf8' })).toBe(
    paths.map((path) => `${path} true false\n`).join(''),
  );
});
