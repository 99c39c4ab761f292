// Follows the manual on a Windows that has only Python.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { guide, pipRequirement } from '../harness/python-guide.ts';
import { Shell } from '../harness/user-shell.ts';
import type { Wine } from './wine.ts';

export async function checkFreshInstall(wine: Wine, invite: string): Promise<void> {
  const folder = join(wine.driveC, 'fresh');
  await new Shell(folder).write(guide.files);
  // The packages are downloaded on Linux, where pip is configured for the registry.
  const forWindows = ['--only-binary=:all:', '--platform=win_amd64', '--python-version=3.12'];
  const download = ['-m', 'pip', 'download', '--quiet', '--dest', join(folder, 'index')];
  execFileSync('python3', [...download, ...forWindows, 'deno', 'numpy']);
  const env = { LULL_URL: invite, PIP_FIND_LINKS: 'index', NODE_OPTIONS: '' };
  const run = (...command: string[]) => wine.start(folder, command, env).succeeds();
  const activated = async (command: string) =>
    (await run('cmd', '/c', String.raw`set PATH=C:\fresh\venv\Scripts&& ${command}`)).stdout;

  await run('python', '-m', 'venv', '--without-pip', 'venv');
  await withoutWmi(join(folder, 'venv/Lib/site-packages'));
  await activated('python -m ensurepip --default-pip');
  const requirement = pipRequirement(new URL(invite).origin);
  await run(String.raw`venv\Scripts\pip.exe`, 'install', requirement, 'numpy');
  await withoutPlaceholders(join(folder, 'venv/Scripts/deno.exe'));

  assert.equal(await activated('python spectra.py'), guide.output);
  assert.deepEqual(await readdir(join(folder, 'results')), guide.results);
  assert.match(await activated('lull jobs'), /done/);
  const findings = await activated('lull doctor');
  assert.match(findings, /^runtime +ok +Deno /m);
  assert.match(findings, /^donors +ok/m);
}

/** Hides WMI from pip, whose query for the version of Windows crashes Wine 8. */
const withoutWmi = (packages: string) =>
  writeFile(join(packages, 'wine.pth'), 'import sys; sys.modules["_wmi"] = None');

/**
 * Hides VirtualAlloc2 from V8, which then does without it. Wine 8 has that function, but not its
 * placeholders.
 */
async function withoutPlaceholders(program: string): Promise<void> {
  const bytes = await readFile(program);
  bytes.write('_', bytes.indexOf('VirtualAlloc2\0'));
  await writeFile(program, bytes);
}
