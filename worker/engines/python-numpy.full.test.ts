// Lull's loops for NumPy in the engine, against the wheel's own in plain Pyodide.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { differingCases, evaluator } from '../../e2e/harness/numpy-cases.ts';
import { wheelsOf } from '../../e2e/harness/python-wheels.ts';
import { sized } from '../../e2e/harness/soak-size.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { withTerminationPolls } from '../rewriter/termination/add-polls.ts';
import { EngineInNode, unpacked } from './testing/node-worker.ts';

let python: EngineInNode;
beforeAll(async () => {
  const [assets, shared] = [unpacked(await pythonAssets()), await wheelsOf('numpy')];
  python = await EngineInNode.start('engines/python.ts');
  await python.open({ code: evaluator, shared, assets });
}, 300_000);
afterAll(() => python.end());

test("the loops give the bits of NumPy's own", { timeout: 600_000 }, async () => {
  const rounds = sized({ ci: 5, soak: 300 });
  expect(await differingCases((expression) => python.run(expression), rounds)).toEqual([]);
});

test.each([
  ['np.add(x, 1)', 2 ** 31 - 1, 2 ** 31],
  ['np.subtract(x, 1)', -(2 ** 31), -(2 ** 31) - 1],
  ['np.multiply(x, -1)', -(2 ** 31), 2 ** 31],
  ['np.multiply(x, x)', 2 ** 16, 2 ** 32],
  ['np.square(x)', 46_341, 46_341 ** 2],
  ['[(x + 1).sum()] * 35', 2 ** 31 - 2, 2 ** 31 + 33],
  ['[np.append(2, np.maximum(x, 1)).prod()] * 35', 2 ** 30, 2 ** 31],
  ['[np.subtract.reduce(np.append(-2, x))] * 35', 2 ** 31 - 1, -(2 ** 31) - 1],
])('%s notices an overflow in every lane, and after the last block', async (code, big, exact) => {
  const arrays = `(np.array([${big} * (i == at) for i in range(35)]) for at in range(35))`;
  const results = `{str((${code})[at]) for at, x in enumerate(${arrays})}`;
  expect(await python.run(`" ".join(${results})`)).toBe(String(exact));
});

test('the library can get the termination polls that WebKit needs', async () => {
  const hex = (await python.run('sys.modules["lull_numpy_library"].CODE.hex()')) as string;
  expect(WebAssembly.validate(withTerminationPolls(Buffer.from(hex, 'hex')))).toBe(true);
});
