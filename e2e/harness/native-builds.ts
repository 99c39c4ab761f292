// Builds the C and C++ fixtures. Needs clang and wasi-libc.
import { execFile } from 'node:child_process';
import { copyFile, readFile } from 'node:fs/promises';
import { extname, join } from 'node:path';
import { promisify } from 'node:util';

/** Writes `tool.wasm` with the manual's recipe, and `native` for this machine, into `cwd`. */
export async function buildTool(cwd: string, compiler: string, source: string): Promise<void> {
  const exec = (file: string, ...args: string[]) => promisify(execFile)(file, args, { cwd });
  const name = `tool${extname(source)}`;
  await copyFile(new URL(`../fixtures/programs/${source}`, import.meta.url), join(cwd, name));
  const manual = await readFile(new URL('../../docs/guides/programs.md', import.meta.url), 'utf8');
  const recipe = manual.split('`').find((code) => code.startsWith(`${compiler} --target`))!;
  await exec('sh', '-c', recipe);
  await exec(compiler, '-o', 'native', name);
}
