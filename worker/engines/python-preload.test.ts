// Modules that are imported before a job, and kept for the next. python-rewind.test.ts checks that
// nothing else is kept.
import { afterAll, beforeAll, expect, test } from 'vitest';
import { fakeWheel } from '../../web/client/sdk/testing/fake-wheel.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { preloadsOf } from './python/preloads.ts';
import type { EngineContext } from './engine.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './testing/node-worker.ts';

const stamp = 'import time\nstamp = time.monotonic_ns()';
const wheel = fakeWheel('pandas-1.0-py3-none-any.whl', {
  'library.py': `from os import getpid, urandom\nfrom random import random, seed\n${stamp}`,
  'large.py': `table = b"x" * 80 * 2**20\n${stamp}`,
  'configurable.py': 'import os\nos.environ.get("SETTING")',
  'seeded.py': `import random\nown = random.Random()\n${stamp}`,
  'drawing.py': `import random\nnumber = random.random()\n${stamp}`,
  'broken.py':
    'import os\nos.tries = getattr(os, "tries", 0) + 1\nraise OSError("broken" if os.tries == 1 else "half imported")',
});

let job: Pick<TestEngineJob, 'assets' | 'shared' | 'isRewindable'>;
let python: EngineInNode;
let jobs = 0;
beforeAll(async () => {
  const content = new Uint8Array(await wheel.arrayBuffer());
  const shared = [{ role: 'package', path: wheel.name, content }] as const;
  job = { assets: unpacked(await pythonAssets()), shared, isRewindable: true };
  python = await EngineInNode.start('engines/python.ts');
  await python.open({ ...job, code: 'def run(item): pass' });
});
afterAll(() => python.end());

/** All jobs of this file share one interpreter. */
async function openNext(preloaded: string, code: string): Promise<void> {
  expect(await python.rewind()).toBe(true);
  const semantics = { version: 3, seed: String(++jobs).padStart(8, '0').repeat(8) } as const;
  await python.open({ ...job, code: `_preload = "${preloaded}"\n${code}`, semantics });
}

async function valueOf(expression: string, module: string, preloaded = module): Promise<unknown> {
  await openNext(preloaded, `import sys, ${module}\ndef run(item): return ${expression}`);
  return python.run(0);
}

test('a module is imported once for consecutive jobs that declare it, and for no other', async () => {
  const first = await valueOf('library.stamp', 'library');
  expect(await valueOf('library.stamp', 'library')).toBe(first);
  expect(await valueOf('"library" in sys.modules', 'os', 'configurable')).toBe(false);
  expect(await valueOf('"configurable" in sys.modules', 'os', '')).toBe(false);
  expect(await valueOf('library.stamp', 'library')).not.toBe(first);
});

test('each job, and each life of its interpreter, has its own random numbers', async () => {
  const code = `
import library, tempfile, uuid
_calls_max = 1
at_load = [library.random(), library.urandom(8).hex()]

def run(item):
    drawn = [library.random(), library.urandom(8).hex(), uuid.uuid4().hex, tempfile.mktemp()]
    return [library.stamp, at_load, [library.getpid(), *drawn]]`;
  const lives: [unknown, unknown[], unknown[]][] = [];
  for (let round = 0; round < 2; round++) {
    await openNext('library', code);
    for (const index of [0, 1]) lives.push((await python.run(0, index)) as (typeof lives)[0]);
  }
  expect(new Set(lives.map(([imported]) => imported)).size).toBe(1);
  // All interpreters of one job load it alike.
  expect(new Set(lives.flatMap(([, atLoad]) => atLoad)).size).toBe(2 * 2);
  expect(new Set(lives.flatMap(([, , drawn]) => drawn)).size).toBe(4 * 5);
});

test.each(['seeded', 'drawing'])('a module that draws at import is not kept: %s', async (name) => {
  expect(await valueOf(`${name}.stamp`, name)).not.toBe(await valueOf(`${name}.stamp`, name));
});

test("a variable that a preloaded module misses is reported if the job's caller has it", async () => {
  const code = (variable: string) => `
import zlib
_variable_checksums = [zlib.crc32(b"${variable}")]
__import__("lull_worker").load([], data="Ti4=")
def run(item): pass`;
  await openNext('configurable', code('OTHER'));
  expect(python.logs).toEqual([]);
  await openNext('configurable', code('SETTING'));
  expect(python.logs).toEqual([expect.stringContaining('variable SETTING')]);
});

test('a job is not told of the files that the previous one has written', async () => {
  const code = 'open("secret.csv", "w").close()\ndef run(item): pass';
  await openNext('library', code);
  await valueOf('0', 'library');
  expect(python.logs).toEqual([]);
  await openNext('library', code);
  await python.run(0);
  expect(python.logs).toEqual([expect.stringContaining('stay on the donor')]);
});

test('a module that cannot be imported fails only the item that imports it', async () => {
  await openNext('broken', 'def run(item):\n    if item: import broken');
  await python.run(false);
  await expect(python.run(true)).rejects.toThrow('broken');
});

// This test comes last, because the memory never shrinks.
test('the memory that a preloaded module takes is no leftover', async () => {
  expect(await valueOf('large.stamp', 'large')).toBe(await valueOf('large.stamp', 'large'));
});

const files = (role: string, path: string) => ({ shared: [{ role, path }] });

test.each([
  ['is repeatable', { isRewindable: false }],
  ['has an unknown wheel', files('package', 'pyarrow-1.0-py3-none-any.whl')],
  ['shares a module', files('data', 'lib/pandas/__init__.py')],
  ['shares a packed module', { packed: { files: [{ path: 'six.py' }] } }],
  ["emulates its caller's platform", files('data', '.lull/platform.json')],
])('nothing is preloaded for a job that %s', (_, changes) => {
  const plain = { code: '_preload = "a b.c"', isRewindable: true, ...files('data', 'a.csv') };
  expect(preloadsOf(plain as unknown as EngineContext)).toEqual(['a', 'b.c']);
  expect(preloadsOf({ ...plain, ...changes } as unknown as EngineContext)).toEqual([]);
});
