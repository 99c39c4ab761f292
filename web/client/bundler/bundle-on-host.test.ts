// Tests what "lull map job.mjs" sends when the module imports other files and packages.
import { mkdir, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, test } from 'vitest';
import { engines } from './testing/engines.ts';

let folder: string;
beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-bundle-'));
  const packages: Readonly<Record<string, string>> = {
    // Like many packages, this uses a Node built-in if available, and works without it.
    careful:
      'let hash; try { hash = require("cluster"); } catch {} module.exports = (n) => (hash ? NaN : n + 1);',
    pageful: 'const { drawn } = require("drawing"); exports.draw = drawn;',
    drawing: '\n\nexports.drawn = document.createElement("canvas");',
    fileful: 'const { readFileSync } = require("net"); exports.read = readFileSync;',
    compiler: 'exports.add = new Function("a", "b", "return a + b");',
    sly: 'const make = Function; exports.add = make("return 1");',
    subtle: 'exports.add = (async () => {}).constructor("return 1");',
    late: 'const root = Function("return this")(); module.exports = (n) => n ? eval("n") : root === globalThis;',
    native: 'module.exports = require("./fast.node");',
  };
  for (const [name, code] of Object.entries(packages)) {
    await write(`node_modules/${name}/index.js`, code);
    await write(`node_modules/${name}/package.json`, JSON.stringify({ name, main: 'index.js' }));
  }
  await write('node_modules/native/fast.node', '\x7fELF');
  await write(
    'lib/half.ts',
    'export const half = (n: number): number => {\n  if (n % 2) throw new RangeError(`${n} is odd`);\n  return n / 2;\n};\n',
  );
});
afterAll(() => rm(folder, { recursive: true }));

async function write(name: string, text: string): Promise<void> {
  const file = join(folder, name);
  await mkdir(dirname(file), { recursive: true });
  await writeFile(file, text);
}

/** Runs the bundle as the sandbox would. */
async function defaultOf(code: string) {
  const module = (await import(
    /* @vite-ignore */ `data:text/javascript,${encodeURIComponent(code)}`
  )) as {
    default: (item: unknown) => unknown;
  };
  return module.default;
}

/** One-based, as in stack traces. */
function placeOf(code: string, text: string): [line: number, column: number] {
  const before = code.slice(0, code.indexOf(text)).split('\n');
  return [before.length, before.at(-1)!.length + 1];
}

describe.each(engines)('on $name', (engine) => {
  async function sent(name: string, text: string) {
    await write(name, text);
    return engine.bundleIn(folder, name);
  }

  /** Only a job has shared files, and only a job's bundle loses methods. */
  async function sentAsJob(name: string, text: string) {
    await write(name, text);
    return engine.bundleIn(folder, name, {});
  }

  test('a module that imports nothing is sent unchanged', async () => {
    const text = '// Nothing to import from anywhere.\nexport default   (n)=>n ;\n';
    expect((await sent('plain.mjs', text)).code).toBe(text);
  });

  test('files, packages and TypeScript become one module, and stack traces map to the source files', async () => {
    const text = `import next from 'careful';\nimport { half } from './lib/half.js';\ninterface Row { n: number }\nexport default ({ n }: Row) => half(next(n));\n`;
    const { code, mapStack } = await sent('job.ts', text);
    const run = await defaultOf(code);
    expect(run({ n: 3 })).toBe(2);
    const [line, column] = placeOf(code, 'new RangeError');
    expect(mapStack(`RangeError: 5 is odd\n    at half (code:${line}:${column})`)).toBe(
      `RangeError: 5 is odd\n    at half (${join('lib', 'half.ts')}:2:20)`,
    );
  });

  test.each([
    ["import c from './all.json'; export default (key) => c[key];", 'text'],
    ["import c from './all.json'; export default () => [c.zero, c.list.at(0)];", [-0, 'first']],
    ["import c from './methods.mjs'; export default () => c.read();", 'text'],
    [
      "import c from './methods.mjs'; export default () => c.read() && Object.values(c)[0];",
      'text',
    ],
    ["import { read } from './inner.mjs'; export default read;", 'text'],
    ["import * as c from './functions.mjs'; export default (key) => c[key]();", 'text'],
    ["export default async (key) => (await import('./inner.mjs'))[key];", 'text'],
    ["const c = require('./self.cjs'); module.exports = () => c.read();", 'text'],
  ])('data that the code may read stays in the bundle: %s', async (text, expected) => {
    await write('all.json', '{ "a": "text", "zero": -0, "list": ["first"] }');
    await write('methods.mjs', "export default { a: 'text', read() { return this.a; } };");
    await write('inner.mjs', "export const a = 'text', read = () => a;");
    await write('functions.mjs', "export const a = () => 'text', limit = 3;");
    await write('self.cjs', "module.exports = { a: 'text', read: () => module.exports.a };");
    const { code } = await sent(text.includes('require') ? 'reads.cjs' : 'reads.mjs', text);
    expect(await (await defaultOf(code))('a')).toEqual(expected);
  });

  test.each([
    'class C { toJSON() { return a; } } export default () => JSON.parse(JSON.stringify(new C()));',
    'class C { on_a() { return a; } } export default (key) => new C()[`on_${key}`]();',
    'class C { get b() { return a; } } export default () => { const { b } = new C(); return b; };',
    "import call from 'caller'; class C { step() { return a; } } export default () => call(new C());",
  ])('a method that is called without its name stays in the bundle: %s', async (text) => {
    await write('inner.mjs', "export const a = 'text';");
    await write('node_modules/caller/index.js', 'module.exports = (one) => one.step();');
    const { code } = await sentAsJob('calls.mjs', `import { a } from './inner.mjs'; ${text}`);
    expect((await defaultOf(code))('a')).toBe('text');
  });

  test('the unread fields of an object go even if its module also has a class', async () => {
    await write(
      'beside.mjs',
      `export const settings = { size: 9, token: 'secret', key: process.env.KEY ?? 'secret' };
    export class Store { static token = 'secret'; constructor() { this.rows = []; } }`,
    );
    const text = `import { settings, Store } from './beside.mjs';
    export default () => settings.size + new Store().rows.length;`;
    const { code } = await sentAsJob('size.mjs', text);
    expect(code).not.toContain('secret');
    expect((await defaultOf(code))(0)).toBe(9);
  });

  test('a computed name is refused if it could reach text that no code names', async () => {
    await write('keys.mjs', "export const beta = 3, token = 'secret';");
    const lookUp = 'export default (name) => config[name];';
    await expect(
      sent('any.mjs', `import * as config from './keys.mjs'; ${lookUp}`),
    ).rejects.toThrow("import { a, b } from './keys.mjs'; const config = { a, b };");
    const named = `import { beta } from './keys.mjs'; const config = { beta }; ${lookUp}`;
    const { code } = await sent('named.mjs', named);
    expect(code).not.toContain('secret');
    expect((await defaultOf(code))('beta')).toBe(3);
  });

  test('a package that generates code only for some items is named by those', async () => {
    const run = await defaultOf((await sent('late.mjs', "export { default } from 'late';")).code);
    expect(run(0)).toBe(true);
    expect(() => run(1)).toThrow('The package "late" generates code.');
  });

  test.each([
    'Function.apply(null, [body])',
    'Function.call(null, body)',
    'Reflect.construct(Function, [body])',
    'new globalThis.Function(body)',
  ])('a package is named if it generates code by %s', async (spelling) => {
    const source = `module.exports = (body) => body ? ${spelling} : Function.call.call(Math.abs, null, -1);`;
    await write('node_modules/indirect/index.js', source);
    const { code } = await sent('indirect.mjs', "export { default } from 'indirect';");
    const run = await defaultOf(code);
    expect(run('')).toBe(1);
    expect(() => run('return 1')).toThrow('The package "indirect" generates code.');
  });

  test("a place in the bundler's own code is not attributed to the module before it", async () => {
    const text = "import fs from 'node:fs'; export default (path) => path && fs.rmSync(path);";
    const { code, mapStack } = await sentAsJob('rm.mjs', text);
    const place = `code:${placeOf(code, 'throw new Error(message)').join(':')}`;
    expect(mapStack(place)).toBe(place);
  });

  test('classes keep their names, and no comment is sent', async () => {
    await write(
      'point.ts',
      `export class Point { /* secret
        */ static of = () => new Point(/* secret */); }
      export class Named extends Point { static name() { return Named; } }`,
    );
    const text = `import { Named, Point } from './point.ts';
      export default () => [Point.of().constructor.name, // secret
        typeof Named.name];`;
    const { code } = await sent('names.mjs', text);
    expect(code).not.toContain('secret');
    expect((await defaultOf(code))(0)).toEqual(['Point', 'function']);
  });

  test('a package may compute a path that it never imports, and tests for Node in vain', async () => {
    await write(
      'node_modules/dated/index.js',
      `'use strict'
      const shadowed = ((process) => typeof process)(1), all = { Buffer };
      module.exports = (name) => name ? require('./locale/' + name) && import(\`./\${name}.js\`)
        : [typeof process, shadowed, typeof all.Buffer, typeof global.Buffer, process.env.NODE_ENV];`,
    );
    const run = await defaultOf((await sent('dated.mjs', "export { default } from 'dated';")).code);
    expect(run('')).toEqual(['undefined', 'number', 'function', 'function', 'production']);
  });

  test.each([
    ['conditions', { exports: { node: './no.js', require: './no.js', worker: './yes.js' } }],
    ['patterns/yes', { exports: { './*': './*.js' } }],
    ['fields', { main: 'no.js', module: 'yes' }],
    ['replaced', { main: 'no.js', browser: { './no.js': './yes.js' } }],
    ['aliased', { main: 'alias.js', browser: { other: './yes.js', net: false } }],
    [
      'private',
      { main: 'private.js', imports: { '#it': { node: './no.js', default: './yes.js' } } },
    ],
    ['folder', { main: 'lib' }],
  ])("a package's manifest chooses its file: %s", async (source, manifest) => {
    const [name] = source.split('/');
    const files = {
      'package.json': JSON.stringify({ name, ...manifest }),
      'yes.js': 'module.exports = () => true;',
      'no.js': 'module.exports = () => false;',
      'alias.js': "require('net'); module.exports = require('other');",
      'private.js': "module.exports = require('#it');",
      'lib/index.js': "module.exports = require('../yes');",
    };
    for (const [path, text] of Object.entries(files))
      await write(`node_modules/${name}/${path}`, text);
    const { code } = await sent('chosen.mjs', `export { default } from '${source}';`);
    expect((await defaultOf(code))(0)).toBe(true);
  });

  test('a package whose build for browsers needs a page gets its other one', async () => {
    await write('node_modules/dual/package.json', '{ "main": "any.js", "browser": "page.js" }');
    await write('node_modules/dual/any.js', 'module.exports = () => 1;');
    await write('node_modules/dual/page.js', 'module.exports = window.one;');
    const run = await defaultOf((await sent('dual.mjs', "export { default } from 'dual';")).code);
    expect(run(0)).toBe(1);
  });

  test.each([
    [
      `import { exec } from 'node:child_process';`,
      'job.mjs imports "node:child_process", which is built into Node, but jobs run in a Web Worker.',
    ],
    [
      `import { read } from 'fileful';`,
      'job.mjs imports "fileful", which needs "net", which is built into Node, but jobs run in a Web Worker.',
    ],
    [
      `import native from 'native';`,
      'job.mjs imports "native", which needs "./fast.node", which is a native addon, but jobs run in a Web Worker.',
    ],
    [
      `import { draw } from 'pageful';`,
      'job.mjs imports "pageful", which uses "document" while loading, but jobs run in a Web Worker with no DOM, file system or network.',
    ],
    [
      `import { add } from 'compiler';`,
      'job.mjs imports "compiler", which fails while loading. Jobs cannot generate code',
    ],
    [
      `import { add } from 'sly';`,
      'job.mjs imports "sly", which fails while loading. Jobs cannot generate code',
    ],
    [
      `import { add } from 'subtle';`,
      'job.mjs imports "subtle", which fails while loading. Jobs cannot generate code',
    ],
    [`import 'careful'; console.log(process.env.PATH ?? 1);`, 'Jobs cannot read process.env'],
    [`import './lib/none.js';`, 'job.mjs imports "./lib/none.js", which does not exist.'],
    [
      `import lodash from 'lodahs';`,
      'job.mjs imports "lodahs", which is not installed: ' +
        (engine.name === 'rolldown' ? 'run "npm install lodahs".' : 'check its name'),
    ],
    [`import 'careful/none';`, 'imports "careful/none", but careful has no such file'],
    [`import 'lodahs/fp';`, 'imports "lodahs/fp", which is not installed'],
    [
      `import x from 'https://esm.sh/x';`,
      'job.mjs imports "https://esm.sh/x", but jobs have no network access: ' +
        (engine.name === 'rolldown' ? 'install it with npm.' : 'import the package by its name.'),
    ],
    [
      `import { quarter } from './lib/half.js';`,
      'job.mjs:1:10: "quarter" is not exported by "lib/half.ts".',
    ],
  ])('%s is rejected with an error that names it', async (line, message) => {
    await expect(sent('job.mjs', `${line}\nexport default (n) => n;\n`)).rejects.toThrow(message);
  });
});
