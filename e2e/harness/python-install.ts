// Installs the Python client with pip, in a fresh virtual environment.
import assert from 'node:assert/strict';
import { fileURLToPath } from 'node:url';
import manifest from '../../package.json' with { type: 'json' };
import type { Shell } from './user-shell.ts';

export const root = fileURLToPath(new URL('../..', import.meta.url));
export const wheel = `lull-${manifest.version}-py3-none-any.whl`;
export const python = 'venv/bin/python';
export const pipInstall = ['python3', '-m', 'pip', '--python', python, 'install', '--no-index'];

/** Resolves with the standard output. */
export async function succeed(
  shell: Shell,
  command: readonly string[],
  env?: NodeJS.ProcessEnv,
): Promise<string> {
  const { code, stdout, stderr } = await shell.run(command, env);
  assert.equal(code, 0, stderr);
  return stdout;
}

export async function installFromSite(
  shell: Shell,
  site: string,
  ...venvOptions: string[]
): Promise<void> {
  await succeed(shell, ['python3', '-m', 'venv', '--without-pip', ...venvOptions, 'venv']);
  await succeed(shell, [...pipInstall, `${site}/${wheel}`]);
}
