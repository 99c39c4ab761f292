import { afterEach, expect, onTestFinished, test, vi } from 'vitest';
import { encodeValue } from '../../web/lib/encoding/value-codec.ts';
import { unsaveableStateError } from '../../web/protocol/app-schemas.ts';
import { inspectState } from './app-state-codec.ts';
import { instrumentScopes } from './instrument-scopes.ts';
import { appOf, type AppModule } from './js-app.ts';

type State = Record<string, unknown>;
const moment = { at: 1_000, chance: 'ab'.repeat(32) };
const native = { random: Math.random, now: Date.now, toString: Function.prototype.toString };

afterEach(() => {
  vi.unstubAllGlobals();
  [Math.random, Date.now, Function.prototype.toString] = [
    native.random,
    native.now,
    native.toString,
  ];
});

/** An app whose calls are functions of its state. */
async function started(module: AppModule = {}) {
  vi.stubGlobal('Date', Date);
  vi.stubGlobal('crypto', { getRandomValues: (array: unknown) => array });
  let next: (state: State) => unknown;
  const program = await appOf(
    () => Promise.resolve({ onCall: (_, state) => next(state as State), ...module }),
    moment,
  );
  const run = async (item: object) => program.run(item, {} as never);
  return {
    call(act: (state: State) => unknown, isNew = true) {
      next = act;
      return run({ kind: 'call', call: encodeValue(0), caller: '', place: 0, isNew, ...moment });
    },
    save: async () => encodeValue(await run({ kind: 'save' })),
    retire: async () => encodeValue(await run({ kind: 'retire', ...moment })),
    restore: (state: Uint8Array) => run({ kind: 'restore', state }),
  };
}

async function afterSleep(fill: (state: State) => unknown): Promise<State> {
  const before = await started();
  await before.call(fill);
  const saved = await before.save();
  const after = await started();
  await after.restore(saved);
  return (await after.call((state) => state, false)) as State;
}

class Board {
  n = 1;
  size() {
    return this.n;
  }
}

test('shared references, cycles and a key called __proto__ survive saving', async () => {
  const state = await afterSleep((s) => {
    const player = { score: 1, bytes: Float32Array.of(1), unset: undefined };
    Object.assign(s, {
      list: [player, null],
      map: new Map([[player, new Set([player])]]),
      doc: JSON.parse('{"__proto__": 1}'),
      self: s,
    });
  });
  const [player, nothing] = state['list'] as unknown[];
  expect([player, nothing]).toStrictEqual([
    { score: 1, bytes: Float32Array.of(1), unset: undefined },
    null,
  ]);
  expect((state['map'] as Map<unknown, Set<unknown>>).get(player)!.has(player)).toBe(true);
  expect(Object.entries(state['doc'] as object)).toEqual([['__proto__', 1]]);
  expect(state['self']).toBe(state);
});

test('overlapping typed arrays, objects without a prototype, holes and properties of arrays survive saving', async () => {
  const state = await afterSleep((s) => {
    const buffer = new ArrayBuffer(64);
    const [bytes, words] = [new Uint8Array(buffer, 11, 9), new Uint32Array(buffer, 12, 2).fill(7)];
    Object.assign(s, {
      bytes,
      words,
      apart: new Uint8Array(buffer, 32, 2),
      counts: Object.create(null),
      match: 'abc'.match(/b/),
    });
    s['holes'] = Object.assign([], { 2: 'x', length: 4 });
  });
  (state['words'] as Uint32Array)[1] = 9;
  expect([...(state['bytes'] as Uint8Array)]).toEqual([0, 7, 0, 0, 0, 9, 0, 0, 0]);
  expect(state['apart']).toEqual(new Uint8Array(2));
  expect('constructor' in (state['counts'] as object)).toBe(false);
  expect((state['match'] as RegExpMatchArray).index).toBe(1);
  expect(state['holes']).toStrictEqual(Object.assign([], { 2: 'x', length: 4 }));
});

test('a plain state is saved as a tree', async () => {
  const app = await started();
  await app.call((state) => (state['rows'] = [{ a: 1 }]));
  expect(await app.save()).toEqual(encodeValue({ rows: [{ a: 1 }] }));
});

test('restores an array of 66 MiB and an object of 1.1 million keys', async () => {
  const state = await afterSleep((s) => {
    const table: Record<number, number> = (s['table'] = {});
    for (let i = 0; i < 1.1e6; i++) table[i] = i;
    s['grid'] = new Float64Array(66 << 17);
  });
  expect([(state['table'] as number[])[1_099_999], (state['grid'] as Float64Array).length]).toEqual(
    [1_099_999, 66 << 17],
  );
});

test.each([
  ['class Board', () => new Board()],
  ['a function', () => () => 1],
  ['a RegExp', () => /a/],
  ['more than 128 MiB', () => new Uint8Array(129 << 20)],
])('a new call is refused if it leaves %s in the state, even if it throws', async (what, make) => {
  const spoil = (state: State) => {
    state['deep'] = [new Map([[1, make()]])];
    throw new Error('its own');
  };
  await expect((await started()).call(spoil)).rejects.toMatchObject({
    name: unsaveableStateError,
    message: expect.stringContaining(what),
  });
  const follower = await started();
  await expect(follower.call(spoil, false)).rejects.toThrow('its own');
  await expect(follower.save()).rejects.toThrow(what);
  expect(await follower.call(() => 'goes on')).toBe('goes on');
});

test('an app that restores its own classes may keep them', async () => {
  expect(
    await (
      await started({ restore: (saved) => saved })
    ).call((state) => (state['board'] = new Board()).size()),
  ).toBe(1);
});

test('crypto gives the same values on every replica', async () => {
  const draw = () => [crypto.randomUUID(), ...crypto.getRandomValues(new Uint32Array(2))];
  const first = (await (await started()).call(draw)) as unknown[];
  expect(await (await started()).call(draw)).toEqual(first);
  expect(new Set(first).size).toBe(3);
});

async function calledOnce(declaration: string, expression: string) {
  vi.stubGlobal('Date', Date);
  vi.stubGlobal('crypto', { getRandomValues: (array: unknown) => array });
  const code = `${declaration}\nexport function onCall(call, state) { return ${expression}; }`;
  const url = `data:text/javascript;base64,${btoa(instrumentScopes(code))}`;
  const program = await appOf(() => import(/* @vite-ignore */ url) as Promise<AppModule>, moment);
  return {
    program,
    answer: await program.run(
      { kind: 'call', call: encodeValue(0), caller: '', place: 0, ...moment },
      {},
    ),
  };
}

const changed = (name: string) => ({ kind: 'changed', name });

test.each([
  ['const limit = 3;', 'limit + Math.max(1, 2)', { kind: 'unchanged' }],
  [
    'const word = /a/g, twice = (n) => [1, 2].map((k) => k * n);',
    "[word.test('aa'), twice(1)]",
    { kind: 'unchanged' },
  ],
  [
    'class A { #n = 0; next() { return ++this.#n; } }',
    '(state.n = new A().next())',
    { kind: 'unchanged' },
  ],
  ['#!/usr/bin/env node\nlet a = 0, n = 0;', 'n++', changed('`n`')],
  [
    'const { rows } = { rows: new Map([[1, []]]) };',
    '(state.n = rows.get(1).push(call))',
    changed('`rows`'),
  ],
  ['class Tally { static bytes = new Uint8Array(2); }', 'Tally.bytes[1]++', changed('`Tally`')],
  [
    'const table = Array.from({ length: 300_000 }, () => 0);',
    'table[299_999]++',
    changed('`table`'),
  ],
  [
    'const put = (function () { "use strict"\n const kv = {}; return (k) => void (kv[k] = 1); })();',
    'put(call)',
    changed('`kv`'),
  ],
  ['const make = (total) => () => void (total += 1), add = make(0);', 'add()', changed('`total`')],
  [
    'const make = ([list]) => ({ add: (x) => void list.push(x) }), { add } = make([[]]);',
    'add(1)',
    changed('`list`'),
  ],
  [
    'const steps = []; for (let i = 0; i < 2; i++) { steps.push(() => void i--); }',
    'steps[1]()',
    changed('`i`'),
  ],
  [
    'class S extends Object { #rows = []; add() { this.#rows.push(1); } } const s = new S();',
    's.add()',
    changed('`#rows`'),
  ],
  ['class S { static #n = 0; static add() { S.#n++; } }', 'S.add()', changed('`#n`')],
  [
    'const fields = new WeakMap(), key = {}; fields.set(key, []);',
    'fields.get(key).push(1)',
    changed('a WeakMap'),
  ],
  [
    'const memory = new WebAssembly.Memory({ initial: 1 });',
    'new Uint8Array(memory.buffer)[9]++',
    changed('`memory`'),
  ],
  [
    'function* sum() { let n = 0; for (;;) n += yield; } const g = sum();',
    'void g.next(1)',
    changed('`g`'),
  ],
  ['function* ones() { yield 1; }', '[...ones()]', { kind: 'unchanged' }],
  ['const query = new URLSearchParams();', "query.append('k', 1)", changed('`query`')],
  [
    'const list = [], add = list.push.bind(list);',
    'add(1)',
    changed('the target of a bound function'),
  ],
  [
    'const db = Promise.resolve(new Map());',
    'db.then((map) => void map.set(1, 1))',
    changed('`db`'),
  ],
  ['const ready = Promise.resolve([Promise.resolve(1)]);', 'ready', { kind: 'unchanged' }],
  ['const notes = new WeakMap(), key = {};', 'void notes.set(key, 1)', changed('`notes`')],
  ['const marks = new WeakSet();', 'void marks.add(state)', changed('`marks`')],
  [
    'const unused = new WeakMap();',
    'new WeakMap().set(state, 1).has(unused)',
    { kind: 'unchanged' },
  ],
  ['', '(globalThis.leaked = 1)', changed('`leaked`')],
  ['let n = 0; export const save = () => n;', 'n++', { kind: 'custom' }],
])(
  'after `%s`, a call that does `%s` leaves the variables %j',
  async (declaration, expression, verdict) => {
    onTestFinished(() => void Reflect.deleteProperty(globalThis, 'leaked'));
    const { program } = await calledOnce(declaration, expression);
    expect(await program.run({ kind: 'variables' }, {})).toEqual(verdict);
  },
);

test.each([
  'function (n) { let k = n; return () => k++; }',
  '(a) => (b) => a + b',
  '(a) => a / ((b) => a + b)(1)',
  'class { #n = 0; }',
])('the source of `%s` does not show the instrumentation', async (source) =>
  expect((await calledOnce(`const f = ${source};`, 'String(f)')).answer).toBe(source),
);

test('a large state that cannot be saved is reported by the snapshot, and a later call can repair it', async () => {
  const app = await started();
  await app.call((state) => (state['rows'] = Array.from({ length: 30_000 }, (_, i) => i)));
  await app.call((state) => (state['board'] = new Board()));
  await expect(app.save()).rejects.toThrow('class Board');
  await app.call((state) => delete state['board']);
  expect((await app.save()).length).toBeGreaterThan(30_000);
});

test('a state that cannot be saved is repaired by an upgrade to a version that exports restore', async () => {
  const old = await started();
  await old.call((state) => Object.assign(state, { rows: [1, /a/g], symbol: Symbol('s') }), false);
  const retired = await old.retire();
  await expect((await started()).restore(retired)).rejects.toThrow('must export restore');
  const next = await started({ restore: (saved) => saved });
  await next.restore(retired);
  expect(await next.call((state) => state)).toEqual({ rows: [1, '/a/g'], symbol: 'Symbol(s)' });
});

test('the named properties of a very long array are noticed, and the array is left as it was', () => {
  const rows = Array.from({ length: 1_000_001 }, (_, i) => i);
  expect(inspectState(rows, false).isTree).toBe(true);
  expect(inspectState(Object.assign(rows, { columns: ['n'] }), false).isTree).toBe(false);
  expect([rows.length, rows.every((row, i) => row === i)]).toEqual([1_000_001, true]);
});
