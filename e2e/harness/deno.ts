// Provides Deno from PyPI, as the extra of Lull's wheel installs it. It is downloaded once.
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { cachedBuild } from './build-cache.ts';

const requirement = 'deno==2.9.10';
const pip = (...args: string[]) => promisify(execFile)('python3', ['-m', 'pip', '-q', ...args]);

/** Returns the path of Deno's program, and `wheels`, a folder for pip's --find-links. */
export async function cachedDeno(): Promise<{ wheels: string; program: string }> {
  const wheels = await cachedBuild('deno', [requirement], async (folder) => {
    await pip('download', '--only-binary=:all:', '--dest', folder, requirement);
    const fromFolder = ['--no-index', '--find-links', folder];
    await pip('install', ...fromFolder, '--target', join(folder, 'installed'), requirement);
  });
  return { wheels, program: join(wheels, 'installed/bin/deno') };
}
