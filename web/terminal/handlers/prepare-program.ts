// Implements `lull prepare`: makes a compiled program stoppable ahead of time, so that no
// submitter's browser has to. Native Binaryen is many times faster than the JavaScript build that
// browsers use.
import { spawnSync } from 'node:child_process';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { delimiter, dirname } from 'node:path';
import { isStoppable, programError } from '../../data/values/wasi/program-check.ts';
import { NotStoppable } from '../../../worker/rewriter/instruction-reader.ts';
import { rewriteWith, type BinaryenPasses } from '../../../worker/rewriter/pipeline.ts';
import { UsageError } from '../commands/definition.ts';
import type { PrepareCommand } from '../commands/prepare.ts';
import { throwReadError } from '../input/input-files.ts';

const features = [
  'threads',
  'mutable-globals',
  'sign-ext',
  'nontrapping-float-to-int',
  'bulk-memory',
  'simd',
  'multivalue',
  'reference-types',
  'extended-const',
].map((name) => `--enable-${name}`);
/** Older releases have no --skip-pass. */
const noInlining = ['always', 'flexible', 'one-caller'].map(
  (kind) => `--${kind}-inline-max-function-size=0`,
);

/** @throws UsageError */
export async function prepareProgram(
  { from, to }: PrepareCommand,
  env: NodeJS.ProcessEnv,
  report: (line: string) => void,
): Promise<void> {
  const program = await readFile(from).catch((error: unknown) => throwReadError(error, from));
  const error =
    programError(program) ?? (isStoppable(program) ? 'is already prepared.' : undefined);
  if (error !== undefined) throw new UsageError(`${from} ${error}`);
  const unwritable = (error: Error) =>
    Promise.reject(new UsageError(`${to} cannot be written: ${error.message}`));
  await mkdir(dirname(to), { recursive: true }).catch(unwritable);
  const passes: BinaryenPasses = {
    asyncify: (bytes) => wasmOpt(bytes, ['--optimize-level=2', '--asyncify'], env),
    optimize: (bytes) => wasmOpt(bytes, ['--enable-tail-call', ...noInlining, '-O2'], env),
  };
  let prepared: Uint8Array;
  try {
    prepared = rewriteWith(passes, program, (share) =>
      report(`Preparing ${from}: ${Math.floor(share * 100)} %`),
    );
  } catch (error) {
    throw error instanceof NotStoppable ? new UsageError(`${from} ${error.message}`) : error;
  }
  await writeFile(to, prepared).catch(unwritable);
  report(
    `Wrote ${to}. Use it in place of ${from}: its items resume elsewhere when a donor leaves.`,
  );
}

function wasmOpt(
  input: Uint8Array,
  options: readonly string[],
  env: NodeJS.ProcessEnv,
): Uint8Array {
  // npx puts the slow JavaScript build, which has the same name, first on the PATH.
  const PATH = (env['PATH'] ?? '')
    .split(delimiter)
    .filter((folder) => !folder.includes('node_modules'))
    .join(delimiter);
  const args = ['-', '--output=-', ...features, ...options];
  const { pid, status, signal, stdout, stderr } = spawnSync('wasm-opt', args, {
    input,
    env: { ...env, PATH },
    maxBuffer: Infinity,
  });
  if (status === 0) return stdout;
  if (pid === 0)
    throw new UsageError(
      'wasm-opt was not found on the PATH. Run "apt install binaryen" or "brew install binaryen".',
    );
  throw new UsageError(`wasm-opt failed: ${signal ?? stderr.toString().trim().slice(0, 500)}`);
}
