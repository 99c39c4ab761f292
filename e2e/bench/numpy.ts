// The CPU time of NumPy programs in the donors' engine, in plain Pyodide and natively.
// NUMPY_PROGRAMS names another folder like ./numpy, whose subfolders hold files that define `run()`.
import { execFileSync } from 'node:child_process';
import { readdir, readFile } from 'node:fs/promises';
import { createRequire } from 'node:module';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { loadPyodide } from 'pyodide';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { EngineInNode, unpacked } from '../../worker/engines/testing/node-worker.ts';
import { wheelsOf } from '../harness/python-wheels.ts';

const folder = process.env['NUMPY_PROGRAMS'] ?? fileURLToPath(new URL('numpy', import.meta.url));
const batches = 6;
const batchSeconds = 0.04;
const nativeScript = `
import sys, time
exec(sys.stdin.read())
def seconds_of(calls):
    began = time.process_time()
    for _ in range(calls): run()
    return (time.process_time() - began) / calls
calls = 1
while seconds_of(calls) * calls < ${batchSeconds}: calls *= 2
print(calls, min(seconds_of(calls) for _ in range(${batches})))`;

/** Executes Python statements. */
type Interpreter = (source: string) => unknown;

export async function numpyPrograms(): Promise<void> {
  const shared = await wheelsOf('numpy');
  const engine = await EngineInNode.start('engines/python.ts');
  await engine.open({
    code: 'import numpy\nnames = {}\ndef run(source, task): exec(source, names)',
    shared,
    assets: unpacked(await pythonAssets()),
  });
  const indexURL = dirname(createRequire(import.meta.url).resolve('pyodide/pyodide.mjs'));
  const plain = await loadPyodide({ indexURL });
  plain.unpackArchive(shared[0]!.content, 'zip');
  const sides: Interpreter[] = [
    (source) => engine.run(source),
    (source) => plain.runPython(source),
  ];
  // It comes first, so that V8 has optimised the interpreters before the short programs run.
  const model = await readFile(new URL('languages/outbreaks_numpy.py', import.meta.url), 'utf8');
  const seeded = `${model}\nrun.__defaults__ = (1, None)\n`;
  show('the model of epidemics (aim: 1.3 of native)', [await compare(seeded, sides, 2)]);
  const all: number[][] = [];
  for (const group of await readdir(folder)) {
    const ratios: number[][] = [];
    for (const file of await readdir(join(folder, group))) {
      ratios.push(await compare(await readFile(join(folder, group, file), 'utf8'), sides));
      show(`  ${file}`, ratios.slice(-1));
    }
    show(`${group}, geometric mean`, ratios);
    all.push(...ratios);
  }
  show('all, geometric mean (aim: 0.5 of plain Pyodide)', all);
  await engine.end();
}

/** The engine's time relative to plain Pyodide's and the native one, from the fastest batches. */
async function compare(input: string, sides: Interpreter[], rounds = batches): Promise<number[]> {
  const env = { ...process.env, OPENBLAS_NUM_THREADS: '1' };
  const output = execFileSync('python3', ['-c', nativeScript], { input, env, encoding: 'utf8' });
  const [calls, native] = output.split(' ').map(Number) as [number, number];
  for (const execute of sides) await execute(input);
  const best = sides.map(() => Infinity);
  for (let round = 0; round < rounds; round++)
    for (const [index, execute] of sides.entries()) {
      const began = process.cpuUsage();
      await execute(`for _ in range(${calls}): run()`);
      const { user, system } = process.cpuUsage(began);
      best[index] = Math.min(best[index]!, (user + system) / 1e6 / calls);
    }
  return [best[0]! / best[1]!, best[0]! / native];
}

function show(what: string, ratios: readonly (readonly number[])[]): void {
  const mean = (peer: number) =>
    (ratios.reduce((product, one) => product * one[peer]!, 1) ** (1 / ratios.length)).toFixed(2);
  console.log(`${what}: ${mean(0)} of plain Pyodide, ${mean(1)} of native`);
}
