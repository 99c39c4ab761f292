// python-rewind.test.ts, with the real NumPy and what Lull installs into it.
import { expect, onTestFinished, test } from 'vitest';
import { wheelsOf } from '../../e2e/harness/python-wheels.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { EngineInNode, unpacked } from './testing/node-worker.ts';

const code = `
import numpy as np
at_load = [np.random.randn(), np.random.default_rng().random()]

def run(item):
    matrix = np.random.rand(40, 40)
    seen = [
        *at_load,
        float(np.linalg.det(matrix @ matrix)),
        float(abs(np.fft.fft(np.arange(64.0))).sum()),
        str((np.arange(3) * 2**30)[2]),
        [np.pi, np.geterr(), np.get_printoptions()["precision"]],
    ]
    global kept
    kept = np.ones(2**21)
    np.pi = 3
    np.seterr(all="raise")
    np.set_printoptions(precision=1)
    np.random.set_bit_generator(np.random.PCG64(1))
    return seen`;

test('NumPy in a rewound interpreter is as in a new one', { timeout: 300_000 }, async () => {
  const [assets, shared] = [unpacked(await pythonAssets()), await wheelsOf('numpy')];
  const python = await EngineInNode.start('engines/python.ts');
  onTestFinished(() => python.end());
  const observed = async (seed: string, isRewindable = true) => {
    const semantics = { version: 3, seed: seed.repeat(64) } as const;
    await python.open({ code, shared, assets, semantics, isRewindable });
    return [await python.run(0), python.logs];
  };
  const inNew = await observed('1', false);
  expect(inNew[0]).toContain(String(2 ** 31));
  expect(await observed('2')).not.toEqual(inNew);
  for (let round = 0; round < 3; round++) {
    expect(await python.rewind()).toBe(true);
    expect(await observed('1')).toEqual(inNew);
  }
});
