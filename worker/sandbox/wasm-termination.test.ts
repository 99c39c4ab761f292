// Runs the bundled code in a realm of its own, whose built-ins the test may destroy.
import { fileURLToPath } from 'node:url';
import { createContext, runInContext } from 'node:vm';
import { build } from 'vite';
import { expect, test } from 'vitest';
import { assembleAny } from '../rewriter/testing/assemble-any.ts';

const [{ output }] = (await build({
  configFile: false,
  publicDir: false,
  logLevel: 'error',
  build: {
    write: false,
    target: 'es2022',
    lib: {
      entry: fileURLToPath(new URL('wasm-termination.ts', import.meta.url)),
      formats: ['iife'],
      name: 'lull',
    },
  },
})) as unknown as [{ output: [{ code: string }] }];

const counting = assembleAny(`(module (import "host" "limit" (global $limit i32))
  (memory 1) (data (i32.const 0) "x") (table 1 funcref) (elem (i32.const 0) $run) (tag $tag)
  (func $run (export "run") (result i32) (local $n i32)
    (try (do (memory.fill (i32.const 0) (i32.const 0) (i32.const 9)) (throw $tag)) (catch_all))
    (loop $l (br_if $l (i32.lt_u (local.tee $n (i32.add (local.get $n) (i32.const 1))) (global.get $limit))))
    (local.get $n)))`);

/**
 * Runs code in a new realm, where `polls()` is the number of times that polls have called
 * JavaScript.
 */
function inRealm(code: string): unknown {
  const setUp = `let calls = 0;
    JSON.parse = () => calls++;
    const polls = () => calls;
    const bytes = Uint8Array.of(${counting.join()});
    const imports = { host: { limit: 1e7 } };
    WebAssembly.compileLater = () => {};
    ${output[0].code};
    lull.pollWebAssembly(WebAssembly);`;
  return runInContext(
    `'use strict'; ${setUp} (async () => { ${code} })()`,
    createContext({ TextEncoder }),
  );
}

test.each([
  'new WebAssembly.Instance(new WebAssembly.Module(bytes), imports)',
  'new WebAssembly.Instance.prototype.constructor(new WebAssembly.Module.prototype.constructor(bytes.buffer), imports)',
  'new (class extends WebAssembly.Instance {})(await WebAssembly.compile(new DataView(bytes.buffer)), imports)',
  '(await WebAssembly.instantiate(bytes, imports)).instance',
  '(await WebAssembly.instantiate(Object.setPrototypeOf(bytes.buffer, WebAssembly.Module.prototype), imports)).instance',
  "await WebAssembly.instantiate(await WebAssembly.compile(bytes), { ...imports, '\\x7f': { r: () => 2e9 } })",
])('%s polls', async (instance) => {
  expect(await inRealm(`return [(${instance}).exports.run(), polls() > 10].join()`)).toBe(
    '10000000,true',
  );
});

test('it compiles only the bytes that it was given, which the memory limit has checked', async () => {
  const code = `const other = Uint8Array.of(0, 0x61, 0x73, 0x6d, 1, 0, 0, 0);
    const exportsOf = (source) => WebAssembly.Module.exports(new WebAssembly.Module(source)).length;
    const fromArray = await WebAssembly.compile([...bytes]).catch(({ name }) => name);
    for (const name of ['buffer', 'byteLength']) Object.defineProperty(bytes, name, { value: other[name] });
    return [fromArray, exportsOf(bytes)].join()`;
  expect(await inRealm(code)).toBe('TypeError,1');
});

test('the added imports are hidden, and unknown members are removed', async () => {
  const code = `const names = WebAssembly.Module.imports(new WebAssembly.Module(bytes)).map(({ name }) => name);
    return [names, typeof WebAssembly.compileLater].join()`;
  expect(await inRealm(code)).toBe('limit,undefined');
});

test('compiling and instantiating use no built-in that the code can replace', async () => {
  const code = `const { Module, Instance } = WebAssembly;
    const { defineProperty, getPrototypeOf, ownKeys } = Reflect;
    let used = '';
    const trapped = [Reflect, Math, Object, Array, Array.prototype, Function.prototype, String.prototype,
      getPrototypeOf(Uint8Array.prototype), Uint8Array.prototype, getPrototypeOf([].values()), globalThis]
      .flatMap((owner) => ownKeys(owner).map((key) => ({ owner, key })));
    for (const key of ${JSON.stringify([...new Set(output[0].code.match(/\b[a-z]\w*/gi)), '0', '1'])})
      trapped.push({ owner: Object.prototype, key });
    const source = bytes.buffer;
    const traps = trapped.map(({ owner, key }) => {
      const name = String(key);
      const note = () => void (used += name + ' ');
      return { owner, key, descriptor: { __proto__: null, get: note, set: note } };
    });
    for (let at = 0; at < traps.length; at++) defineProperty(traps[at].owner, traps[at].key, traps[at].descriptor);
    const count = new Instance(new Module(source), imports).exports.run();
    return used + count + (polls() > 10);`;
  expect(await inRealm(code)).toBe('10000000true');
});
