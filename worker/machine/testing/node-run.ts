/// <reference types="node" />
// Runs a program under node:wasi on a real disk, as the reference for our machine.
import {
  closeSync,
  mkdirSync,
  mkdtempSync,
  openSync,
  readdirSync,
  readFileSync,
  rmSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { WASI } from 'node:wasi';

// With fast API calls, node:wasi crashes Node 20 with a segmentation fault under memory pressure.
setFlagsFromString('--no-turbo-fast-api-calls');

export interface ProgramOutput {
  readonly exitCode: number;
  readonly stdout: string;
  /** Under `out`, by path. */
  readonly files: Readonly<Record<string, string>>;
}

export async function runInNodeWasi(
  module: WebAssembly.Module,
  args: readonly string[],
  {
    stdin = '',
    files = {},
    env = {},
  }: {
    readonly stdin?: string;
    readonly files?: Readonly<Record<string, string>>;
    env?: Record<string, string>;
  } = {},
): Promise<ProgramOutput> {
  const root = mkdtempSync(path.join(tmpdir(), 'lull-wasi-'));
  const [folder, input, output] = ['files', 'stdin', 'stdout'].map((name) =>
    path.join(root, name),
  ) as [string, string, string];
  for (const name of ['out', 'tmp']) mkdirSync(path.join(folder, name), { recursive: true });
  for (const [name, text] of Object.entries(files)) writeFileSync(path.join(folder, name), text);
  writeFileSync(input, stdin);
  const open = [
    openSync(input, 'r'),
    openSync(output, 'w'),
    openSync(path.join(root, 'stderr'), 'w'),
  ] as const;
  try {
    const wasi = new WASI({
      version: 'preview1',
      args: [...args],
      env,
      preopens: { '/': folder },
      stdin: open[0],
      stdout: open[1],
      stderr: open[2],
      returnOnExit: true,
    });
    const exitCode = wasi.start(
      await WebAssembly.instantiate(module, wasi.getImportObject() as WebAssembly.Imports),
    ) as unknown as number;
    const out = path.join(folder, 'out');
    const written = readdirSync(out, { recursive: true, encoding: 'utf8' }).filter((name) =>
      statSync(path.join(out, name)).isFile(),
    );
    return {
      exitCode,
      stdout: readFileSync(output, 'utf8'),
      files: Object.fromEntries(
        written.map((name) => [name, readFileSync(path.join(out, name), 'utf8')]),
      ),
    };
  } finally {
    for (const fd of open) closeSync(fd);
    rmSync(root, { recursive: true });
  }
}
