// The Python engine, for a module with `def run(item, task):`. It runs in Pyodide, which starts
// from a memory snapshot (web/dev/build/python-assets.ts). One interpreter computes many items,
// so globals persist between items, as in any Python process.
import { withShimmedFetch, filesUrl, removeShims } from './python/pyodide-global-shims.ts';
import createPyodideModule from 'pyodide/pyodide.asm.mjs';
import { loadPyodide } from 'pyodide';
import { decodeItemForPython } from '../../web/data/values/python/decode-item.ts';
import { LoadError } from '../item/describe-error.ts';
import type { Engine, EngineContext, Program } from './engine.ts';
import { redirectGlobals } from './python/redirect-time-and-entropy.ts';
import { pythonOptions } from './python/pyodide-options.ts';
import { Interpreter } from './python/interpreter.ts';
import { openProgram } from './python/program.ts';
import { headerOf, restoreMemory, type Heap } from './python/sparse-snapshot.ts';
import { StackSwitcher } from './python/stack-switching.ts';
import { jspi } from './python/suspension-point.ts';

removeShims();
redirectGlobals();

async function start({ asset, log, nextTurn }: EngineContext): Promise<Interpreter> {
  const bytes = async (name: string) => new Uint8Array(await asset(name));
  const [wasm, library, snapshot] = await Promise.all([
    bytes('python.wasm'),
    bytes('python-library.zip'),
    bytes('python.snapshot'),
  ]);
  const switcher = jspi && new StackSwitcher();
  const python = await withShimmedFetch(
    { 'pyodide.asm.wasm': wasm, 'python_stdlib.zip': library },
    () =>
      loadPyodide({
        ...pythonOptions,
        indexURL: filesUrl,
        packageBaseUrl: filesUrl,
        async createPyodideModule(settings) {
          const module = await createPyodideModule(switcher?.linkedInto(settings) ?? settings);
          switcher?.attach(module);
          restoreMemory(snapshot, module as unknown as Heap);
          return module;
        },
        _loadSnapshot: headerOf(snapshot),
        stdout: log,
        stderr: log,
      }),
  );
  return new Interpreter(python, switcher?.enable(nextTurn) ? switcher : undefined);
}

/** It fails each item, so that the job ends and its page offers a rerun. */
const formerProgram: Program = {
  decode: decodeItemForPython,
  run() {
    throw new LoadError(
      "This Python job is from Lull 0.4.0 or earlier, whose rules for values and integers donors no longer have. It keeps its code, inputs and results. To compute the rest, choose 'Edit and rerun the failed items' on its page, or run the program that submitted it again.",
    );
  },
};

export default {
  open: async (context) =>
    context.formerIntegers
      ? formerProgram
      : openProgram(context, () => context.startEngine?.(start(context)) ?? start(context)),
} satisfies Engine;
