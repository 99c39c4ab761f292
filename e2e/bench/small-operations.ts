// What the checks of NumPy's integers add to a simulation of many small operations. Both sides run
// the donors' engine in Node, which leaves NumPy as it is if the code unpacks the wheel itself.
import { decodeValue } from '../../web/data/values/decode-value.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { EngineInNode, unpacked } from '../../worker/engines/testing/node-worker.ts';
import { wheelsOf } from '../harness/python-wheels.ts';
import { report } from './report.ts';
import { bootstrapMedian } from './statistics.ts';

const pairs = 9;
const code = `
import time
import numpy as np

lattice = np.ones((16, 16), int)

def seconds_of(steps):
    began = time.perf_counter()
    for _ in range(steps):
        i, j = np.random.randint(0, 16), np.random.randint(0, 16)
        near = lattice[(i + 1) % 16, j] + lattice[i - 1, j] + lattice[i, (j + 1) % 16] + lattice[i, j - 1]
        if np.random.rand() < np.exp(-0.8 * near * lattice[i, j]):
            lattice[i, j] *= -1
    return time.perf_counter() - began

def run(item, task):
    # The shortest, which other processes have disturbed least.
    return min(seconds_of(50) for _ in range(400))
`;

const unpacking = `
import glob, sys, zipfile
zipfile.ZipFile(*glob.glob("*.whl")).extractall("plain")
sys.path.insert(0, "plain")`;

export async function smallOperations(): Promise<void> {
  const semantics = { version: 3 } as const;
  const job = {
    code,
    semantics,
    shared: await wheelsOf('numpy'),
    assets: unpacked(await pythonAssets()),
  };
  const checked = await EngineInNode.start('engines/python.ts');
  const plain = await EngineInNode.start('engines/python.ts');
  const asData = job.shared.map((wheel) => ({ ...wheel, role: 'data' as const }));
  await Promise.all([
    checked.open(job),
    plain.open({ ...job, code: unpacking + code, shared: asData }),
  ]);
  const seconds = async (engine: EngineInNode) =>
    Number(decodeValue(await engine.runEncoded(encodeValue(0), 0)));
  const ratios: number[] = [];
  for (let pair = 0; pair < pairs; pair++)
    ratios.push((await seconds(checked)) / (await seconds(plain)));
  await Promise.all([checked.end(), plain.end()]);
  report('an Ising step, to that in plain Pyodide', bootstrapMedian(ratios), 1.2, '', 'at most');
}
