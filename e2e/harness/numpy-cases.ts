// Random uses of Lull's loops for NumPy, and what the wheel's own loops give for them.
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { loadPyodide } from 'pyodide';
import { generateLoops } from '../../web/dev/build/numpy-loop-source.ts';
import { wheelsOf } from './python-wheels.ts';
import { testRandom } from './seed.ts';

const cases = readFileSync(
  new URL('../../worker/engines/testing/numpy_cases.py', import.meta.url),
  'utf8',
);

/** A job's module, whose items are Python expressions. */
export const evaluator = `${cases}\nimport sys\ndef run(expression): return eval(expression)`;

/** Expects that `evaluate` uses Lull's loops, and returns the cases in which they differ. */
export async function differingCases(
  evaluate: (expression: string) => Promise<unknown>,
  rounds: number,
): Promise<string[]> {
  const indexURL = dirname(createRequire(import.meta.url).resolve('pyodide/pyodide.mjs'));
  const plain = await loadPyodide({ indexURL });
  const [wheel] = await wheelsOf('numpy');
  plain.unpackArchive(wheel!.content, 'zip');
  const seed = testRandom().below(2 ** 30);
  const call = `outcomes(${seed}, ${rounds}, ${JSON.stringify(generateLoops().replaced)})`;
  const expected = (plain.runPython(`${cases}\n${call}`) as string).split('\n');
  const found = ((await evaluate(call)) as string).split('\n');
  if (plain.runPython('is_replaced()') !== false || (await evaluate('is_replaced()')) !== true)
    throw new Error('The two sides must run different loops.');
  if (found.length !== expected.length) throw new Error('The two sides have run different cases.');
  return found.filter((line, index) => line !== expected[index]);
}
