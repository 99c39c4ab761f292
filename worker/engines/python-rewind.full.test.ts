// python-rewind.test.ts, with the real packages and what Lull installs into them.
import { expect, onTestFinished, test } from 'vitest';
import { wheelsOf } from '../../e2e/harness/python-wheels.ts';
import { sized } from '../../e2e/harness/soak-size.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { bytecodeOnDisk } from './testing/bytecode-on-disk.ts';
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

const scipyParts =
  'fft integrate interpolate linalg ndimage optimize signal sparse spatial special stats';
/** In the soak, all that lull/_shipping/preloads.py may declare. */
const { wheels, modules } = sized({
  ci: { wheels: ['pandas'], modules: ['pandas'] },
  soak: {
    wheels: ['pandas', 'scikit-learn', 'matplotlib'],
    modules: ['pandas', 'sklearn', ...scipyParts.split(' ').map((part) => `scipy.${part}`)],
  },
});

const withLibraries = `
_preload = "${modules.join(' ')}"
import builtins, gc, os, random, re, shutil, socket, sys, tempfile, warnings
# What a job may replace only after preloading.
late = [builtins.open, os.system, shutil.which, socket.getaddrinfo, socket.gethostbyname]
import ${modules.join(', ')}, multiprocessing, numpy as np, pandas as pd

def run(item):
    libraries = [one for one in sys.modules.values() if re.search("site-packages/(?!numpy)", str(vars(one).get("__file__")))]
    generators = (random.Random, np.random.Generator, np.random.RandomState)
    seen = {
        "bound": [name for one in libraries for name, value in vars(one).items() if id(value) in map(id, late)],
        "generators": sum(issubclass(type(one), generators) for one in gc.get_objects()),
        "process": [dict(os.environ), sorted(map(repr, warnings.filters)), sorted(sys.modules)],
        "sum": str(pd.Series(np.arange(3)).mul(2**30).sum()),
        "sample": pd.Series(range(1000)).sample(5).tolist(),
        "option": pd.get_option("display.max_rows"),
    }
    pd.set_option("display.max_rows", 3)
    np.random.seed(1)
    return [seen, os.stat(tempfile.gettempdir()).st_ctime_ns, bytes(multiprocessing.current_process().authkey)]`;

test('preloaded libraries are as if the job had imported them', { timeout: 600_000 }, async () => {
  const [assets, shared] = [unpacked(await pythonAssets()), await wheelsOf(...wheels)];
  const python = await EngineInNode.start('engines/python.ts', await bytecodeOnDisk());
  onTestFinished(() => python.end());
  const observed = async (seed: string, text: string) => {
    const semantics = { version: 3, seed: seed.repeat(64) } as const;
    await python.open({ code: text, shared, assets, semantics, isRewindable: true });
    const [seen, preparedAt, key] = (await python.run(0)) as [object, unknown, Uint8Array];
    return { seen, preparedAt, key };
  };
  const first = await observed('2', withLibraries);
  expect(await python.rewind()).toBe(true);
  const second = await observed('1', withLibraries);
  expect(second.preparedAt).toBe(first.preparedAt);
  expect(second.key).not.toEqual(first.key);
  expect(second.seen).not.toEqual(first.seen);
  expect(second.seen).toMatchObject({ bound: [], sum: String(3 * 2 ** 30) });
  expect(await python.rewind()).toBe(true);
  const plain = await observed('1', withLibraries.replace('_preload', '_'));
  expect(plain.preparedAt).not.toBe(first.preparedAt);
  expect(second.seen).toEqual(plain.seen);
});
