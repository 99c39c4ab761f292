// A job in a rewound interpreter must see what it would see in a new one. Timers and the Worker's
// realm need the real sandbox: e2e/specs/sandbox/attacks.spec.ts.
import { setFlagsFromString } from 'node:v8';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { compiledWheelName, fakeWheel } from '../../web/client/sdk/testing/fake-wheel.ts';
import { fastExtension } from '../../web/client/sdk/testing/side-modules.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { spentInterpreter } from '../../web/protocol/jobs/interpreter-crash.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './testing/node-worker.ts';

let assets: TestEngineJob['assets'];
let python: EngineInNode;
let wheels: TestEngineJob['shared'];
beforeAll(async () => {
  setFlagsFromString('--expose-gc');
  [assets, python] = await Promise.all([
    pythonAssets().then(unpacked),
    EngineInNode.start('engines/python.ts'),
  ]);
  // Only known wheels are preloaded.
  const library = fakeWheel(compiledWheelName('pandas'), {
    'library.py': 'import sys\nvalue = 1\nis_preloaded = "job" not in sys.modules',
    'fast.cpython-314-wasm32-emscripten.so': fastExtension(),
    'texts/a.txt': 'first',
    'texts/b.txt': 'second',
    'texts/c.txt': 'third',
  });
  wheels = [await asPackage(library)];
});
afterAll(() => python.end());

const asPackage = async (wheel: File) =>
  ({
    role: 'package',
    path: wheel.name,
    content: new Uint8Array(await wheel.arrayBuffer()),
  }) as const;

function open(code: string, changes: Partial<TestEngineJob> = {}, seed = '1'): Promise<void> {
  const semantics = { version: 3, seed: seed.repeat(64) } as const;
  return python.open({ code, shared: wheels, assets, semantics, isRewindable: true, ...changes });
}

test('after _calls_max items, the module runs again in a fresh interpreter', async () => {
  const code = `
import os
_calls_max = 2
seen = []
def run(item):
    seen.append(item)
    return [os.getpid(), seen]`;
  await open(code, { isRewindable: false });
  const results: [number, number[]][] = [];
  for (let n = 0; n < 5; n++) results.push((await python.run(n, n)) as [number, number[]]);
  expect(results.map(([, seen]) => seen)).toEqual([[0], [0, 1], [2], [2, 3], [4]]);
  expect(new Set(results.map(([id]) => id)).size).toBe(3);
  await python.rewind();
});

test('only the first item of an interpreter is to blame for running out of memory', async () => {
  await open('def run(item):\n    raise ValueError from (MemoryError() if item else None)');
  await expect(python.run(true)).rejects.toMatchObject({ name: 'ValueError' });
  await expect(python.run(false)).rejects.toMatchObject({ name: 'ValueError' });
  await expect(python.run(true)).rejects.toMatchObject(spentInterpreter);
  await expect(python.run(false)).rejects.toMatchObject(spentInterpreter);
});

const observer = `
import decimal, os, random, sys
at_load = [random.random(), os.urandom(4), sorted(sys.modules)]
import builtins, fast, library, pathlib, warnings

def run(item):
    texts = pathlib.Path(library.__file__).with_name("texts")
    os.write(1, b"a line\\n")
    return {
        "preloaded": library.is_preloaded,
        "load": at_load,
        "random": random.random(),
        "modules": [library.value, fast.pi(10), hasattr(builtins, "left")],
        "settings": [decimal.getcontext().prec, len(warnings.filters), sys.getrecursionlimit()],
        "process": [dict(os.environ), os.getcwd(), os.umask(0), sys.path],
        "descriptors": [os.open("/dev/null", os.O_RDONLY) for _ in range(3)],
        "folders": [os.listdir(folder) for folder in (".", "/tmp", texts)],
        "files": [(path.read_text(), path.stat().st_mode) for path in texts.iterdir()],
    }`;

const vandal = `
import builtins, decimal, fast, fractions, library, mmap, os, pathlib, random, socket, sys, warnings

def run(item):
    global kept
    texts = pathlib.Path(library.__file__).with_name("texts")
    library.value = fast.pi = builtins.left = 2
    random.seed(1)
    decimal.getcontext().prec = 3
    warnings.simplefilter("error")
    sys.setrecursionlimit(200)
    os.environ["LEFT"] = "1"
    os.umask(0o77)
    sys.path.append("/tmp")
    kept = [open(path, "w") for path in ("/tmp/left", "left")] + [os.pipe(), bytearray(2**24)]
    with open(texts / "b.txt", "r+b") as file:
        file.write(b"X")
    with open(texts / "c.txt", "r+b") as file, mmap.mmap(file.fileno(), 0) as mapped:
        mapped[:1] = b"X"
    os.chmod(texts / "c.txt", 0o400)
    os.rename(texts / "a.txt", texts / "moved.txt")
    (texts / "a.txt").write_text("new")
    os.write(1, b"half a line")
    os.close(1)
    os.chdir("/tmp")
    return "done"`;

test.each(['', '_preload = "library fast"'])(
  'nothing of a job reaches the next %s',
  async (head) => {
    const observed = async () => {
      await open(head + observer);
      return [await python.run(0), python.logs];
    };
    const inNew = await observed();
    expect(inNew[0]).toMatchObject({ preloaded: head !== '' });
    for (let round = 0; round < 3; round++) {
      expect(await python.rewind()).toBe(true);
      const data = { role: 'data', path: 'data/a', content: new Uint8Array(1) } as const;
      await open(head + vandal, { shared: [...wheels, data] }, '2');
      expect(await python.run(0)).toBe('done');
      expect(await python.rewind()).toBe(true);
      expect(await observed()).toEqual(inNew);
    }
  },
);

test('a job draws the same numbers at load as where interpreters are not reused', async () => {
  const code = 'import random\ndrawn = random.random()\ndef run(item): return drawn';
  await python.rewind();
  await open(code);
  const drawn = await python.run(0);
  await open(code, { isRewindable: false });
  expect(await python.run(0)).toBe(drawn);
  expect(await python.rewind()).toBe(false);
});

test("JavaScript's references to a job's objects do not outlive it", async () => {
  // It takes a way into JavaScript that is not watched.
  const code = `
import asyncio, os, sys
from _pyodide._importhook import jsfinder
from pyodide.ffi import create_proxy
realm = jsfinder.jsproxies["js"]

async def run(is_first):
    global kept
    if is_first:
        kept = [realm.Math, realm.JSON, *(create_proxy(os) for _ in range(3))]
        return None
    references, finalized = sys.getrefcount(os), []
    registry = realm.FinalizationRegistry.new(create_proxy(finalized.append))
    # Registries take turns, so Pyodide's has had one when this one has had several.
    while len(finalized) < 5:
        registry.register(realm.Object.new(), 0)
        realm.gc()
        await asyncio.sleep(0.005)
    return [sys.getrefcount(os) - references, realm.JSON.stringify(realm.Math.max(1, 2))]`;
  await open(code);
  await python.run(true);
  expect(await python.rewind()).toBe(true);
  await open(code);
  expect(await python.run(false)).toEqual([0, '2']);
});

test.each([
  ['imports js', 'import js; del sys.modules["js"]'],
  ["imports Pyodide's API", 'from pyodide_js import FS'],
  ['runs JavaScript', 'from pyodide.code import run_js; run_js("1")'],
  ['links a library', 'ctypes.CDLL(shutil.copy(fast.__file__, "/tmp/copy.so"))'],
  ['grows the memory by much', 'bytes(100 * 2**20)'],
  ['crashes', 'os.abort()'],
])('a job that %s is the last of its interpreter', async (_, statement) => {
  await python.rewind();
  await open(`import ctypes, fast, os, shutil, sys\ndef run(item):\n    ${statement}`);
  const error = await python.run(0).then(
    () => undefined,
    ({ name }: Error) => name,
  );
  expect(error).toBe(statement === 'os.abort()' ? 'PythonCrash' : undefined);
  expect(await python.rewind()).toBe(false);
});

test('a NumPy that cannot be imported fails the job with its own error', async () => {
  const numpy = fakeWheel('numpy-1.0-py3-none-any.whl', { 'numpy.py': 'raise OSError("broken")' });
  await expect(open('def run(item): pass', { shared: [await asPackage(numpy)] })).rejects.toThrow(
    'broken',
  );
});
