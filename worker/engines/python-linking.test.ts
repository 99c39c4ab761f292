// Resolves packages as the SDK does, and loads them in the engine. The real wheels need a download,
// so these are small side modules that are linked in the same ways.
import { zipSync } from 'fflate';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { pythonPackages } from '../../web/client/sdk/runtimes/python-packages.ts';
import { compiledWheelName, fakeWheel } from '../../web/client/sdk/testing/fake-wheel.ts';
import { fastExtension, floatLibrary } from '../../web/client/sdk/testing/side-modules.ts';
import { pythonAssets } from '../../web/dev/build/python-assets.ts';
import { EngineInNode, unpacked, type TestEngineJob } from './testing/node-worker.ts';

let assets: TestEngineJob['assets'];
let python: EngineInNode;
beforeAll(async () => {
  [assets, python] = await Promise.all([
    pythonAssets().then(unpacked),
    EngineInNode.start('engines/python.ts'),
  ]);
});
afterAll(() => python.end());

type Site = readonly (readonly [file: File, ...depends: string[]])[];

async function resolve(code: string, given: readonly File[], site: Site): Promise<File[]> {
  const entries = site.map(([file, ...depends]) => {
    const name = file.name.split('-')[0]!;
    return [name, { name, file_name: file.name, imports: [name], depends }] as const;
  });
  const info = { abi_version: '2026_0', python: '3.14.2' };
  const sources = {
    request: async (path: string) =>
      path.endsWith('.json')
        ? Response.json({ info, packages: Object.fromEntries(entries) })
        : new Response(site.find(([file]) => path.endsWith(file.name))![0]),
    read: () => Promise.reject(new Error('Nothing is stored.')),
  };
  const { packages, errors } = await pythonPackages(code, given, {}, sources);
  expect(errors).toEqual([]);
  return packages as File[];
}

async function open(code: string, packages: readonly File[]): Promise<void> {
  const shared = await Promise.all(
    packages.map(async (file) => ({
      role: 'package' as const,
      path: file.name,
      content: new Uint8Array(await file.arrayBuffer()),
    })),
  );
  await python.open({ code, shared, assets });
}

const usesSolver = 'from solver.linalg import fast\ndef run(terms): return fast.pi(terms)';
const extension = {
  'solver/linalg/fast.cpython-314-wasm32-emscripten.so': fastExtension({
    needed: ['libfloat.so'],
    runPath: ['$ORIGIN/../../float.libs'],
  }),
};
const library = { 'float.libs/libfloat.so': floatLibrary() };
const bundling = fakeWheel(compiledWheelName('solver'), { ...extension, ...library });
const declaring = fakeWheel(compiledWheelName('solver'), extension, 'Requires-Dist: Base');
const bare = fakeWheel(compiledWheelName('solver'), extension);
const base = fakeWheel(compiledWheelName('base'), library);
const archive = new File([zipSync({ 'libfloat.so': floatLibrary() })], 'libfloat-1.0.zip');

test.each<[string, readonly File[], Site]>([
  ['its own wheel, as SciPy finds OpenBLAS', [], [[bundling]]],
  ["another of the site's wheels", [], [[bare, 'base'], [base]]],
  ['a wheel that was given after it', [declaring, base], []],
  ["the site's wheel, if its own was given", [declaring], [[base]]],
  ["a given wheel, if its own is the site's", [base], [[bare, 'base']]],
  ['an archive that only the lock file names', [bare], [[bare, 'libfloat'], [archive]]],
  ['a given archive that nothing declares', [bare, archive], [[archive]]],
])('an extension finds its library in %s', async (_, given, site) => {
  const packages = await resolve(usesSolver, given, site);
  await open(usesSolver, packages);
  expect(await python.run(10_000)).toBeCloseTo(Math.PI, 3);
  // The New job page submits what it has resolved, so the SDK resolves it again.
  const again = await resolve(usesSolver, packages, site);
  expect(again.map(({ name }) => name)).toEqual(packages.map(({ name }) => name));
});

test('an extension cannot be installed before its library', async () => {
  await expect(open(usesSolver, [declaring, base])).rejects.toThrow('libfloat.so');
});

test('no standard module of the engine needs a package', async () => {
  await open(
    `import importlib.util, sys
def run(_): return ", ".join(filter(importlib.util.find_spec, sys.stdlib_module_names))`,
    [],
  );
  const modules = (await python.run(0)) as string;
  expect(modules).toContain('_thread');
  expect(await resolve(`import ${modules}`, [], [])).toEqual([]);
});

test("a wheel's files are those that Python's own unpacking gives", async () => {
  const wheel = fakeWheel('odd-1.0-py3-none-any.whl', {
    'odd/__init__.py': 'def f(): return 1\n',
    'odd/empty': '',
    'odd/folder/': '',
    'odd/__proto__': 'a',
    'odd/./größe.txt': 'b',
    'odd/large': Uint8Array.from({ length: 600_000 }, (_, i) => i % 251),
    'odd/foreign.cpython-312-x86_64-linux-gnu.so': 'no library',
    'odd/../../outside': '',
    'odd-1.0.data/data/share/odd.txt': 'c',
    'copy.zip': 'A later wheel replaces this.',
  });
  const copy = fakeWheel('copy-1.0-py3-none-any.whl', {
    'copy.zip': new Uint8Array(await wheel.arrayBuffer()),
  });
  const code = `import inspect, odd, shutil, sys
from pathlib import Path
def files(root):
    return {
        str(path.relative_to(root)): [path.stat().st_mode, path.is_file() and path.read_bytes()]
        for path in Path(root).rglob("*")
    }
def run(_):
    site = Path(odd.__file__).parents[1]
    shutil.unpack_archive(site / "copy.zip", "/tmp/plain")
    return [
        files(site / "odd") == files("/tmp/plain/odd"),
        len(files(site / "odd")),
        (site.parent / "outside").exists(),
        Path(sys.prefix, "share/odd.txt").read_text(),
        inspect.getsource(odd.f),
    ]`;
  await open(code, [wheel, copy]);
  expect(await python.run(0)).toEqual([true, 7, false, 'c', 'def f(): return 1\n']);
});

test('a damaged wheel is refused', async () => {
  const bytes = Buffer.from(zipSync({ 'a.py': Buffer.from('x = 1') }, { level: 0 }));
  bytes.write('x = 2', bytes.indexOf('x = 1'));
  await expect(open('', [new File([bytes], 'a-1.0-py3-none-any.whl')])).rejects.toThrow('Bad CRC');
});
