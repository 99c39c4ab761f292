// Runs a command for WASI preview 1 in Node.
import { closeSync, mkdtempSync, openSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { WASI } from 'node:wasi';

// Without this, Node 20 dies of a segmentation fault after some thousand calls of a program.
setFlagsFromString('--no-turbo-fast-api-calls');

export interface WasiRunResult {
  readonly exitCode: number;
  readonly stdout: string;
  readonly stderr: string;
}

/** @param folder the program's root directory */
export async function runWasi(
  program: WebAssembly.Module,
  args: readonly string[],
  folder: string,
): Promise<WasiRunResult> {
  const written = mkdtempSync(join(tmpdir(), 'lull-wasi-'));
  const [stdout, stderr] = [join(written, 'stdout'), join(written, 'stderr')];
  const files = [openSync(stdout, 'w'), openSync(stderr, 'w')] as const;
  try {
    const wasi = new WASI({
      version: 'preview1',
      args: [...args],
      preopens: { '/': folder },
      stdout: files[0],
      stderr: files[1],
      returnOnExit: true,
    });
    const instance = await WebAssembly.instantiate(
      program,
      wasi.getImportObject() as WebAssembly.Imports,
    );
    const exitCode = wasi.start(instance) as unknown as number;
    return { exitCode, stdout: readFileSync(stdout, 'utf8'), stderr: readFileSync(stderr, 'utf8') };
  } finally {
    files.forEach(closeSync);
    rmSync(written, { recursive: true });
  }
}
