import { describe, expect, it } from 'vitest';
import { emptyDraft, type Draft } from '../draft/draft.ts';
import { importFiles } from './import-files.ts';

/** A minimal program: only `_start` and a memory. */
const program = Uint8Array.from(
  atob('AGFzbQEAAAABBAFgAAADAgEABQMBAAEHEwIGbWVtb3J5AgAGX3N0YXJ0AAAKBAECAAs='),
  (letter) => letter.charCodeAt(0),
);
const take = (
  files: Readonly<Record<string, string | Uint8Array<ArrayBuffer>>>,
  draft: Draft = emptyDraft,
) =>
  importFiles(
    draft,
    Object.entries(files).map(([path, content]) => ({
      path,
      file: new File([content], path.split('/').at(-1)!),
    })),
  ).then(({ change, message }) => ({
    ...emptyDraft,
    ...change,
    message,
    paths: change.files!.map(({ role, path }) => `${role} ${path}`),
  }));

describe('importing files', () => {
  it('selects the runtime by file type, and names the job', async () => {
    expect(await take({ 'beta.py': 'def run(item, task): return 1\n' })).toMatchObject({
      runtime: 'python',
      name: 'beta',
      code: { python: 'def run(item, task): return 1\n', js: emptyDraft.code.js },
    });
    expect(await take({ 'a.mjs': 'export default (n) => n\n' })).toMatchObject({
      runtime: 'js',
      code: { js: 'export default (n) => n\n' },
    });
    expect(await take({ 'fast tree.wasm': program })).toMatchObject({
      runtime: 'wasi',
      code: { wasi: 'fast-tree {}' },
      paths: ['program fast-tree'],
    });
    expect(await take({ 'numpy-2.4.6-cp314-wasm32.whl': 'x' })).toMatchObject({
      runtime: 'python',
      paths: ['package numpy-2.4.6-cp314-wasm32.whl'],
    });
  });

  it('splits a folder into code and shared files', async () => {
    const folder = {
      'sim/model.py': 'def step(x): return x',
      'sim/main.py':
        'from model import step\ndef run(item, task): return step(item, "data/rates.csv")',
      'sim/data/rates.csv': 'a,b',
      'sim/.git/HEAD': 'x',
      'sim/__pycache__/main.pyc': 'x',
    };
    const { code, paths, message } = await take(folder);
    expect(code.python).toContain('def run');
    expect(paths).toEqual(['data model.py', 'data data/rates.csv']);
    expect(message).toBe(
      'Loaded the code from main.py. Every item can read model.py, data/rates.csv.',
    );
  });

  it('keeps the name of a folder without code, and leaves out its hidden files', async () => {
    const folder = { 'mini/config.json': '{}', 'mini/onnx/model.onnx': 'x', 'mini/.cache/a': 'x' };
    expect((await take(folder)).paths).toEqual([
      'data mini/config.json',
      'data mini/onnx/model.onnx',
    ]);
  });

  it('uses a table, or many files of one type, as input unless the code mentions them', async () => {
    const table = await take({
      'beta.py': "def run(row, task): return open('names.txt')",
      'sweep.csv': 'a,b\n1,2',
      'names.txt': 'x',
    });
    expect(table).toMatchObject({
      kind: 'table',
      tableFile: { name: 'sweep.csv' },
      paths: ['data names.txt'],
    });
    expect(table.message).toBe(
      'Loaded the code from beta.py. Each row of sweep.csv is an item. Every item can read names.txt.',
    );
    const trees = await take({ 'tree.wasm': program, 's10.fa': '>', 's9.fa': '>' });
    expect(trees).toMatchObject({
      runtime: 'wasi',
      kind: 'files',
      itemFiles: [{ name: 's9.fa' }, { name: 's10.fa' }],
      paths: ['program tree'],
    });
    const written = { ...emptyDraft, text: { ...emptyDraft.text, lines: 'mine' } };
    expect(
      await take({ 'beta.py': 'def run(row): pass', 'sweep.csv': 'a,b' }, written),
    ).toMatchObject({
      kind: 'lines',
      paths: ['data sweep.csv'],
    });
  });

  it('keeps the command line and name, and replaces a program of the same name', async () => {
    const draft: Draft = {
      ...emptyDraft,
      name: 'Trees',
      runtime: 'wasi',
      code: { ...emptyDraft.code, wasi: 'tree -nt {}' },
      files: [{ role: 'program', path: 'tree', bytes: 3, from: null }],
    };
    const taken = await take({ 'tree.wasm': program }, draft);
    expect([taken.code.wasi, taken.paths, taken.files[0]!.bytes]).toEqual([
      'tree -nt {}',
      ['program tree'],
      program.length,
    ]);
    expect(
      (await importFiles(draft, [{ path: 'tree.wasm', file: new File([program], 'tree.wasm') }]))
        .change,
    ).not.toHaveProperty('name');
  });

  it('keeps modules as they were written, and takes a new version of one', async () => {
    const main =
      "import f from './lib/f';\nimport n from './n.json';\nexport default () => f(n);\n";
    const first = await take({
      'lib/f.ts': 'export default 1;\n',
      'main.ts': main,
      'other.json': '2',
    });
    expect(first).toMatchObject({
      entryPath: 'main.ts',
      code: { js: main },
      paths: ['data other.json'],
    });
    const second = await take({ 'f.ts': 'export default 2;\n', 'n.json': '3\n' }, first);
    expect(second.code.js).toBe(main);
    expect(second.modules).toEqual([
      { path: 'lib/f.ts', text: 'export default 2;\n' },
      { path: 'n.json', text: '3\n' },
    ]);
    expect((await take({ 'new.js': 'export default 1' }, second)).modules).toEqual([]);
  });

  it.each([
    ['stats.mjs', 'export const mean = 1;\n'],
    ['mitt.min.js', 'export default 1;\n'],
    ['large.js', `export default '${'x'.repeat(200_000)}';\n`],
  ])('adds the library %s beside the script', async (path, text) => {
    const js = "import mitt from 'mitt';\nexport default () => mitt;";
    const draft = { ...emptyDraft, code: { ...emptyDraft.code, js } };
    expect(await take({ [path]: text }, draft)).toMatchObject({
      name: '',
      code: { js },
      modules: [{ path, text }],
      message: `Added ${path} beside your code, which can import from './${path}'.`,
    });
  });

  it('does not report a file that the script imports as its new code', async () => {
    const draft = { ...emptyDraft, code: { ...emptyDraft.code, js: "import './a.ts';" } };
    expect((await take({ 'a.ts': '' }, draft)).message).toBe('Loaded a.ts beside your code.');
  });

  it.each([
    [{ 'a.js': 'export default 1', 'b.js': 'export default 2' }, 'a.js and b.js both have a'],
    [{ 'fit.R': 'x <- 1', 'a.csv': 'a' }, 'fit.R is an R script, which donors cannot run.'],
    [{ 'sim.cpp': '' }, 'Compile it for WASI'],
  ])('says why it cannot use %j', (files, message) =>
    expect(take(files as Record<string, string>)).rejects.toThrow(message),
  );

  it('reports why a program cannot run', async () => {
    const { files } = await take({ 'a.wasm': 'MZ\u0090' });
    expect(files[0]!.problem).toMatch(/^is not a WebAssembly module/);
  });

  it('accepts a program with its loader script, or code with a module that it reads', async () => {
    expect(await take({ 'a.wasm': program, 'a.js': 'var Module = {};' })).toMatchObject({
      runtime: 'wasi',
      paths: ['program a'],
    });
    expect(await take({ 'a.wasm': program, 'a.js': 'export default 1' })).toMatchObject({
      runtime: 'js',
      paths: ['data a.wasm'],
    });
  });

  it('extracts the code of a notebook and comments out magics', async () => {
    const cell = (cell_type: string, source: string | string[]) => ({
      cell_type,
      source,
      metadata: {},
    });
    const cells = [
      cell('markdown', '# Title'),
      cell('code', ['%matplotlib inline\n', 'import math\n']),
      cell('code', 'x = math.pi\n!ls'),
    ];
    const { code, message } = await take({ 'a.ipynb': JSON.stringify({ cells, nbformat: 4 }) });
    expect(code.python).toBe('# %matplotlib inline\nimport math\n\nx = math.pi\n# !ls\n');
    expect(message).toBe(
      'Loaded the code cells of a.ipynb. Commented out !ls, which only Jupyter can run: check that the results do not depend on that. Put the work for one item into a function run(item, task).',
    );
    await expect(take({ 'a.ipynb': '{}' })).rejects.toThrow('notebook cannot be read');
  });
});
