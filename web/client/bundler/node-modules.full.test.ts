// Compares every export of the shims for Node's modules with the Node that runs the test.
import { createRequire } from 'node:module';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { sized } from '../../../e2e/harness/soak-size.ts';
import { nodeModules } from './polyfills.ts';
import { refusalsOf } from './shims/node/refusals.ts';
import { bundleProject, runInNode } from './testing/bundle-project.ts';
import { engines } from './testing/engines.ts';
import { moduleCases, sandboxExports, prelude } from './testing/module-cases.ts';

const names = Object.keys(nodeModules).filter((name) => !/\/(?:posix|strict)$/.test(name));
const inNode = (name: string) => createRequire(import.meta.url)(`node:${name}`) as object;
const imports = `${names.map((name, at) => `import module${at} from 'node:${name}';`).join('')}
  const modules = { ${names.map((name, at) => `'${name}': module${at}`).join()} };`;

test.each(names)('every export of %s is compared with Node, or refused', (name) => {
  const known = new Set([
    ...(moduleCases[name] ?? []).flatMap(([exports]) => exports.split(' ')),
    ...(sandboxExports[name]?.split(' ') ?? []),
    ...refusalsOf(name).map((refusal) => refusal.name),
  ]);
  const isPublic = (key: string) => !key.startsWith('_');
  expect(Object.keys(inNode(name)).filter((key) => isPublic(key) && !known.has(key))).toEqual([]);
});

// Both engines bundle the same shims, and polyfills.test.ts runs some of them on each.
const comparedEngines = sized({ ci: engines.slice(0, 1), soak: engines });

describe.each(comparedEngines)('on $name', (engine) => {
  const bundle = bundleProject.bind(undefined, engine);

  test("every supported export gives Node's answers", async () => {
    const cases = Object.entries(moduleCases).flatMap(([module, list]) =>
      list.flatMap(([exports, code], at) =>
        exports
          .split(' ')
          .filter((name) => name in inNode(module))
          .map((name) => `['${module}', '${name}', ${at}, async (m, x, name) => ${code}]`),
      ),
    );
    const job = `${imports} ${prelude}
    const plain = (_, value) => typeof value === 'bigint' || value === undefined || Object.is(value, -0) || (typeof value === 'number' && !isFinite(value)) ? '<' + value + '>' : value;
    export default async () => {
      const answers = {};
      for (const [module, name, at, run] of [${cases.join()}]) {
        seed = 1;
        answers[module + '.' + name + ' ' + at] = JSON.parse(JSON.stringify(await run(modules[module], modules[module][name], name), plain));
      }
      return answers;
    };`;
    const [answers, expected] = [await (await bundle(job)).run(), await runInNode(job)];
    expect(answers).toBeTypeOf('object');
    for (const [name, answer] of Object.entries(expected as object))
      expect.soft(Reflect.get(answers as object, name), name).toEqual(answer);
  });
});

describe.each(comparedEngines)('on $name', (engine) => {
  const bundle = bundleProject.bind(undefined, engine);

  test('every refused export fails by its name', async () => {
    const refusals = names.flatMap((module) =>
      refusalsOf(module).map((one) => ({ module, ...one })),
    );
    const job = `${imports}
    export default () => ${JSON.stringify(refusals)}.map(({ module, name, isValue }) => {
      const value = name.split('.').reduce((owner, key) => owner[key], modules[module]);
      try { return isValue ? value.any : value(); } catch ({ message }) { return message; }
    });`;
    expect(await (await bundle(job)).run()).toEqual(
      refusals.map(({ name }) => expect.stringMatching(`^Jobs cannot use [\\w.]+\\.${name}\\b`)),
    );
  });

  test('a package may import a refused export, and finds none if it tests for one', async () => {
    const files = {
      'node_modules/careful/index.js': `const zlib = require('zlib'), { styleText: style, promisify } = require('util');
      const unused = promisify(zlib.zstdCompress), crc = zlib.crc32
      zlib.crc32?.('a')
      module.exports = [typeof zlib.crc32, crc ? 1 : 2, (style || String)(3), 'crc32' in zlib, zlib.crc32 === undefined, !require('os').constants,
        require('crypto').getFips?.(), require('crypto').subtle?.digest, { crc32() { return this.own; }, own: 4 }.crc32?.(), process.getuid?.(), process.env.SCALE];`,
    };
    const { run } = await bundle("import seen from 'careful'; export default () => seen;", files);
    const none = undefined;
    expect(await run()).toEqual([
      'undefined',
      2,
      '3',
      false,
      true,
      true,
      none,
      none,
      4,
      none,
      none,
    ]);
  });

  test.each([
    [
      "import { crc32 as crc } from 'node:zlib'; export default (text) => [crc(text)];",
      'zlib.crc32()',
    ],
    [
      "import * as fs from 'fs'; export default async function (n) { const path = `${n}`; await fs.promises.rm(path); }",
      'fs.promises.rm()',
    ],
    [
      "import { webcrypto } from 'crypto'; export default (bytes) => webcrypto.subtle.digest('SHA-1', bytes);",
      'crypto.subtle',
    ],
    [
      "import { env } from 'node:process'; export default () => Number(env.PATH ?? 1);",
      'process.env',
    ],
    ['const { env: { PATH = 1 } } = process; export default () => PATH;', 'process.env'],
    ["const all = { ...require('process')['env'] }; export default () => all;", 'process.env'],
    ['const all = { ...process.env }; export default () => all;', 'process.env'],
    ['const path = globalThis.process?.env?.PATH; export default () => path;', 'process.env'],
    [
      "const path = typeof process === 'undefined' ? '' : process.env.PATH; export default () => path;",
      'process.env',
    ],
    [
      'const env = globalThis.process?.env ?? {}, path = env.PATH; export default () => path;',
      'process.env',
    ],
    [
      "let path; if (typeof process === 'object') { path = process.env['PATH']; } export default () => path;",
      'process.env',
    ],
    [
      "import { argv } from 'process'; const [, , size] = argv; export default () => size;",
      'process.argv',
    ],
  ])('%s is refused before the upload', async (job, name) => {
    startWith('1000');
    await expect(bundle(job)).rejects.toThrow(name);
  });

  function startWith(...args: string[]): void {
    const { argv } = process;
    process.argv = [...argv.slice(0, 2), ...args];
    onTestFinished(() => void (process.argv = argv));
  }

  test.each([
    ["`${process.pid} ${process.title}`.length > 0 && argv[1]?.endsWith('job.mjs')", undefined],
    ["[argv.includes('--verbose'), argv.indexOf('-v')]", [false, -1]],
    ["argv.includes('--fast')", expect.stringContaining('process.argv')],
    ["(({ LULL_CI }) => [LULL_CI, 'LULL_CI' in env])(env)", ['true', true]],
    ["typeof process === 'undefined' ? 0 : process.env.LULL_CI", 'true'],
    ['[globalThis.process?.env.LULL_CI, !globalThis.process?.env.LULL_TOKEN]', ['true', false]],
    ['[env.LULL_TOKEN && 1, env.LULL_UNSET || env.LULL_TOKEN ? 2 : 0]', [1, 2]],
    ['[{ LULL_TOKEN: 0 }].map((env) => !env.LULL_TOKEN)', [true]],
    ['(delete env.LULL_CI, env.LULL_CI)', undefined],
    ['(() => env.LULL_TOKEN)()', expect.stringContaining('process.env.LULL_TOKEN')],
  ])('%s gives %j, and donors learn no secret', async (expression, value) => {
    startWith('--fast', 'hunter2');
    vi.stubEnv('LULL_CI', 'true').stubEnv('LULL_TOKEN', 'hunter2');
    onTestFinished(() => void vi.unstubAllEnvs());
    const job = `import { argv, env } from 'node:process'; export default () => ${expression};`;
    const { code, run } = await bundle(job);
    expect(await run()).toEqual(value);
    expect(code).not.toContain('hunter2');
  });

  test('a program without arguments finds none', async () => {
    startWith();
    const job = 'export default () => [process.argv[2] ?? 10, process.argv.slice(2)];';
    expect(await (await bundle(job)).run()).toEqual([10, []]);
  });

  test('a job runs if it may never reach what is refused', async () => {
    const job = `import zlib, { crc32, zstdCompress } from 'node:zlib';
    if (!zlib.zstdDecompress) zlib.zstdDecompress = () => 0;
    export default (item, zstdCompress = () => 1) => {
      const seen = [zlib.zstdDecompress() + zstdCompress(), item && crc32(item), process.env.NODE_ENV, globalThis.process?.env.LULL_NOT_SET ?? require('process').env['LULL_NOT_SET']];
      if (!item) return seen;
      crc32(item);
    };`;
    expect(await (await bundle(job)).run()).toEqual([1, undefined, 'production', undefined]);
  });

  test('a variable that is not set can be read by a computed name', async () => {
    const files = {
      'src/settings.js': "import { env } from 'node:process'; export default (name) => env[name];",
    };
    const job = `import setting from './settings.js';
    const attempt = (name) => { try { return setting(name) ?? 1; } catch ({ message }) { return message; } };
    export default (n = 2, h = 'H') => [attempt('lull_scale'), attempt('LULL_SCALE_' + n), attempt(\`\${n}_LULL_MAX\`), attempt('PAT' + h), attempt('AT' + n)];`;
    const refused = expect.stringContaining('process.env');
    expect(await (await bundle(job, files)).run()).toEqual([1, 1, 1, refused, 1]);
  });

  test('a job may set its time zone to one that has a name', async () => {
    const job = (zone: string) =>
      `export default () => ((process.env.TZ = '${zone}'), globalThis.chosenZone);`;
    expect(await (await bundle(job('Asia/Tokyo'))).run()).toBe('Asia/Tokyo');
    expect(await (await bundle(job('JST-9'))).run()).toContain('cannot set process.env.TZ');
  });

  test.each([
    [
      'a callback',
      'zlib.gunzip(cut, (error) => { if (error) throw error; }); setTimeout(done, 50);',
    ],
    ['a timer', 'setTimeout(() => zlib.gunzipSync(cut));'],
    ['an error without a listener', 'zlib.createGunzip().on("end", done).resume().end(cut);'],
  ])('%s fails the item, as it would end Node', async (_, use) => {
    const job = `import zlib from 'node:zlib';
    const cut = zlib.gzipSync('20').subarray(0, 12);
    export default () => new Promise((done) => { ${use} });`;
    expect(await (await bundle(job)).run()).toContain('unexpected end of file');
  });
});
