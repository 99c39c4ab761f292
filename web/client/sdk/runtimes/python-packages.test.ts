import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { describe, expect, test } from 'vitest';
import type { LockFile } from '../../../data/values/python/pyodide-lock-file.ts';
import { importsOf } from './scan-python-imports.ts';
import { pythonPackages, type PackageSources } from './python-packages.ts';
import { SitePackages } from './site-packages.ts';
import { fakeWheel } from '../testing/fake-wheel.ts';
import type { ObjectRef } from '../../api/types.ts';

const { resolve } = createRequire(import.meta.url);
const json = (name: string) =>
  JSON.parse(readFileSync(resolve(`pyodide-packages/${name}`), 'utf8')) as unknown;
const lock = json('pyodide-lock.json') as LockFile;
const { version } = json('package.json') as { version: string };
const numpy = 'numpy-2.4.3-cp314-cp314-pyemscripten_2026_0_wasm32.whl';

const siteThat = (answer: (name: string) => Response): PackageSources => ({
  request: async (path) =>
    path.endsWith('.json')
      ? Response.json(lock)
      : answer(decodeURIComponent(path.split('/').at(-1)!)),
  read: () => Promise.reject(new Error('Nothing is stored.')),
});
const folderWith = (...names: readonly string[]) =>
  siteThat((name) => new Response(name, { status: names.includes(name) ? 200 : 404 }));
const ownFiles = (files: Readonly<Record<string, string>>) => ({
  has: (path: string) => path in files,
  text: async (path: string) => files[path]!,
});
const names = (packages: readonly { readonly name: string }[]) => packages.map(({ name }) => name);

test('imports are found where Python would see them', async () => {
  const code = `"""Not this: import doc"""
import os, numpy as np; import scipy.stats
from pandas import (
  DataFrame,
)
from . import neighbour
try:
    import fast
except ImportError:
    import slow as fast
def run(item, task):
    import données  # import comment
    return "import text"
if __name__ == "__main__":
    with open("x") as file:
        import never
if typing.TYPE_CHECKING: import nor_this
`;
  expect((await importsOf(code, ownFiles({}))).imports).toEqual([
    { module: 'numpy', optional: false },
    { module: 'scipy', optional: false },
    { module: 'tzdata', optional: true },
    { module: 'pandas', optional: false },
    { module: 'fast', optional: true },
    { module: 'slow', optional: true },
    { module: 'données', optional: false },
  ]);
});

test("imports are followed through the submitter's own modules, and only those that are reached", async () => {
  const files = {
    'model.py':
      'import numpy, model\nfrom lib import (\n  fit,  # import comment\n)\ndef plot():\n    import seaborn, lazy',
    'lib/fit.py': 'from .steps.first import step\nimport scipy.optimize as so',
    'lib/steps/__init__.py': 'import PIL',
    'lib/steps/first.py': 'from .. import fit\nimport json',
    'lib/unused.py': 'import torch',
    'lazy.py': 'import sympy',
  };
  const found = await importsOf('import model', ownFiles(files));
  expect(found.files.toSorted()).toEqual([
    'lazy.py',
    'lib/fit.py',
    'lib/steps/__init__.py',
    'lib/steps/first.py',
    'model.py',
  ]);
  expect(found.imports).toEqual([
    { module: 'numpy', optional: false, by: 'model.py' },
    { module: 'PIL', optional: false, by: 'lib/steps/__init__.py' },
    { module: 'scipy', optional: false, by: 'lib/fit.py' },
    { module: 'seaborn', optional: true, by: 'model.py' },
    { module: 'sympy', optional: true, by: 'lazy.py' },
  ]);
});

describe('packages of a script', () => {
  test('are fetched from the site with their dependencies', async () => {
    const wanted = [
      numpy,
      ...['python-dateutil', 'pytz', 'six', 'pandas'].map((name) => lock.packages[name]!.file_name),
    ];
    const found = await pythonPackages('import pandas as pd', [], {}, folderWith(...wanted));
    expect(found.errors).toEqual([]);
    expect(names(found.packages).toSorted()).toEqual(wanted.toSorted());
  });

  test("may be given in another release's versions, with its libraries", async () => {
    const given = [
      fakeWheel(numpy.replace('2.4.3', '2.4.6'), { 'numpy/__init__.py': '' }),
      new File([], 'libopenblas-0.3.31.zip'),
    ];
    expect(await pythonPackages('import numpy', given, {}, folderWith())).toEqual({
      packages: given.toReversed(),
      errors: [],
    });
  });

  test('are reported with the file to add if the site lacks them', async () => {
    const address = `https://cdn.jsdelivr.net/pyodide/v${version}/full/${numpy}`;
    const { errors } = await pythonPackages('import numpy', [], {}, folderWith());
    expect(errors).toEqual([
      `The code imports numpy, and this site does not have it. Download ${address} and add it to the job's packages.`,
    ]);
    expect(
      readFileSync(new URL('../../../../docs/operating/deploying.md', import.meta.url), 'utf8'),
    ).toContain(address);
  });

  test('are awaited while the site downloads them, and a failure names the cause and the remedy', async () => {
    let asked = 0;
    const slow = siteThat(() =>
      ++asked < 3 ? Response.json({ downloading: true }, { status: 503 }) : new Response('wheel'),
    );
    expect(names((await pythonPackages('import numpy', [], {}, slow)).packages)).toEqual([numpy]);
    const offline = siteThat(() =>
      Response.json({ problem: 'the mirror stopped responding' }, { status: 502 }),
    );
    const { errors } = await pythonPackages(
      'import model',
      [],
      { 'model.py': new Blob(['import numpy']) },
      offline,
    );
    expect(errors).toEqual([
      expect.stringMatching(
        /^model.py imports numpy, and this site could not download it: the mirror stopped responding\..*PYTHON_MIRROR/,
      ),
    ]);
    const proxy = siteThat(() => new Response('<h1>Service Unavailable</h1>', { status: 503 }));
    expect((await pythonPackages('import numpy', [], {}, proxy)).errors).toHaveLength(1);
  });

  test('are inspected if stored, since a wheel may be named unlike its module and import other packages', async () => {
    const wheel = fakeWheel(
      'my_tools-1.0-py3-none-any.whl',
      { 'tools.py': '' },
      'Requires-Dist: Six\nRequires-Dist: unused',
    );
    const stored = [wheel, new File(['import numpy'], 'model.py')];
    const [ofWheel, ofModel] = stored.map(({ name }) => ({ object: name, name }) as ObjectRef);
    const read = async (ref: ObjectRef) =>
      new Uint8Array(await stored.find(({ name }) => name === ref.name)!.arrayBuffer());
    const six = lock.packages['six']!.file_name;
    const found = await pythonPackages(
      'import tools, model',
      [ofWheel!],
      { 'model.py': ofModel! },
      { ...folderWith(numpy, six), read },
    );
    expect([found.errors, names(found.packages)]).toEqual([[], [numpy, six, wheel.name]]);
  });

  test.each([
    ['', []],
    ['Requires-Dist: six', [expect.stringContaining('needs six')]],
  ])(
    'need what the lock file lists only if a stored wheel agrees: "%s"',
    async (metadata, errors) => {
      const wheel = fakeWheel(lock.packages['attrs']!.file_name, { 'attr.py': '' }, metadata);
      const read = async () => new Uint8Array(await wheel.arrayBuffer());
      const ref = { object: wheel.name, name: wheel.name } as ObjectRef;
      const found = await pythonPackages('import attr', [ref], {}, { ...folderWith(), read });
      expect(found.errors).toEqual(errors);
    },
  );

  test('may be supplied as wheels, alongside own and standard modules', async () => {
    const given = [
      fakeWheel('helper-1.0-py3-none-any.whl', { 'helpers/__init__.py': '' }),
      fakeWheel(numpy, { 'numpy/__init__.py': '' }),
    ];
    const found = await pythonPackages(
      'import helpers, numpy, mine, json, lib.x',
      given,
      { 'mine.py': '', 'lib/x.py': '' },
      folderWith(),
    );
    expect(found).toEqual({ packages: given, errors: [] });
  });

  test.each([
    [
      'numpy-2.4.3-cp314-cp314-manylinux_2_28_x86_64.whl',
      'was built for another system (manylinux_2_28_x86_64)',
    ],
    ['numpy-2.0-cp312-cp312-pyodide_2024_0_wasm32.whl', 'was built for another version of Pyodide'],
    ['old-1.0-py2-none-any.whl', 'was built for another version of Python (py2)'],
    ['numpy-2.4.3.tar.gz', 'is not a wheel'],
  ])('%s is refused', async (name, words) => {
    const { errors, packages } = await pythonPackages('', [new File([], name)], {}, folderWith());
    expect(errors).toEqual([expect.stringContaining(words)]);
    expect(packages).toEqual([]);
  });

  test('are reported if damaged or missing a dependency', async () => {
    const wheel = fakeWheel(
      'a-1.0-py3-none-any.whl',
      { 'a.py': '' },
      'Requires-Dist: b>=2\nRequires-Dist: c; python_version < "3.9"\nRequires-Dist: d; extra == "all"',
    );
    const broken = new File(
      [await wheel.slice(0, 60).arrayBuffer()],
      'broken-1.0-py3-none-any.whl',
    );
    const { errors } = await pythonPackages('import what', [wheel, broken], {}, folderWith());
    expect(errors).toEqual([
      'broken-1.0-py3-none-any.whl is damaged or is not a wheel. Download it again.',
      expect.stringContaining('The code imports what, which is not part of Python.'),
      expect.stringContaining('a-1.0-py3-none-any.whl needs the package b.'),
    ]);
  });
});

test.each([
  ['PIL', 'pillow'],
  ['jinja2', 'jinja2'],
  ['pydantic', 'pydantic_core'],
  ['zoneinfo', 'tzdata'],
  ['_yaml', 'pyyaml'],
])('import %s fetches the wheel of %s, however the lock file spells it', async (module, wheel) => {
  const site = folderWith(...Object.values(lock.packages).map((one) => one.file_name));
  const { packages } = await pythonPackages(`import ${module}`, [], {}, site);
  expect(names(packages).map((name) => name.toLowerCase().split('-')[0])).toContain(wheel);
});

test.each([
  ['rich', 'rich', 'pygments'],
  ['xarray', 'pandas', 'tzdata'],
])('import %s adds what %s declares and the lock file omits', async (module, wheel, omitted) => {
  const [fileName, added] = [wheel, omitted].map((name) => lock.packages[name]!.file_name);
  const metadata = `Requires-Dist: ${omitted}\nRequires-Dist: unlisted\nRequires-Dist: h11; extra == "a"`;
  const site = siteThat(
    (name) => new Response(name === fileName ? fakeWheel(name, {}, metadata) : name),
  );
  const { packages, errors } = await pythonPackages(`import ${module}`, [], {}, site);
  expect(errors).toEqual([]);
  expect(names(packages)).toContain(added);
  expect(names(packages)).not.toContain(lock.packages['h11']!.file_name);
});

test('a stalled download is an error, where a missing package has an alternative', async () => {
  const code = 'try:\n  import numpy\nexcept ImportError: pass';
  const failing = (more: object) =>
    siteThat(() => Response.json({ problem: 'why', ...more }, { status: 502 }));
  const [missing, stalled] = [failing({}), failing({ transient: true })];
  expect((await pythonPackages(code, [], {}, missing)).errors).toEqual([]);
  expect((await pythonPackages(code, [], {}, stalled)).errors).toHaveLength(1);
  expect(await (await SitePackages.open(missing.request)).requirements('numpy')).toBeNull();
  const site = await SitePackages.open(stalled.request);
  await expect(site.has('numpy')).rejects.toThrow('could not download numpy: why');
  await expect(site.requirements('numpy')).rejects.toThrow('could not download numpy: why');
});

test("a tunnel's rate limit is not taken for a missing package", async () => {
  const { request } = siteThat(() => new Response('', { status: 429 }));
  const site = await SitePackages.open(request);
  await expect(site.has('numpy')).rejects.toThrow('could not download numpy');
});

test("a compiled package's requirements are known without the site's pure packages", async () => {
  const metadata = 'Requires-Dist: NumPy<2; python_version < "3"\nRequires-Dist: NumPy>=2.3';
  const { request } = siteThat((name) => {
    if (name.endsWith('.metadata')) return new Response(metadata);
    return new Response('', { status: name.endsWith('any.whl') ? 504 : 200 });
  });
  const site = await SitePackages.open(request);
  expect(await site.requirements('pandas')).toEqual(['numpy>=2.3', 'python-dateutil', 'pytz']);
});

test("each of the site's packages is installed after its dependencies", async () => {
  const all = Object.values(lock.packages);
  const sources = siteThat((name) => new Response(name));
  const site = await SitePackages.open(sources.request);
  const code = all.flatMap(({ imports }) => imports.map((name) => `import ${name}`)).join('\n');
  const order = names((await pythonPackages(code, [], {}, sources)).packages);
  const position = (name: string) => order.indexOf(site.named(name)!.file_name);
  const sent = all.filter(({ name }) => position(name) >= 0);
  expect(sent.length).toBeGreaterThan(200);
  expect(
    names(
      sent.filter(({ name, depends }) => depends.some((one) => position(one) > position(name))),
    ),
  ).toEqual([]);
});

test('wheels that need each other are installed once each', async () => {
  const a = fakeWheel('a-1.0-py3-none-any.whl', {}, 'Requires-Dist: b');
  const b = fakeWheel('b-1.0-py3-none-any.whl', {}, 'Requires-Dist: a');
  const { packages } = await pythonPackages('', [a, b], {}, folderWith());
  expect(names(packages)).toEqual([b.name, a.name]);
});

test('a package that only values need is not blamed on the code', async () => {
  const { errors } = await pythonPackages(
    "import numpy  # for the job's values",
    [],
    {},
    folderWith(),
  );
  expect(errors).toEqual([expect.stringMatching(/^The items or variables hold numpy values/)]);
});

test('a site offers a package only if it has all its dependencies', async () => {
  const site = await SitePackages.open(
    folderWith(lock.packages['jinja2']!.file_name, lock.packages['six']!.file_name).request,
  );
  expect(await Promise.all(['Six', 'jinja2', 'unknown'].map((name) => site.has(name)))).toEqual([
    true,
    false,
    false,
  ]);
});
