// A user's own layers, around a whole program.
import { beforeAll, expect, test } from 'vitest';
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { Layer } from '../../web/protocol/jobs/syscall-layer-types.ts';
import { rewrite } from '../rewriter/rewrite.ts';
import { compiled } from '../machine/testing/programs.ts';
import type { EngineContext } from './engine.ts';
import { openCommand } from './testing/open-command.ts';

/** Copies its input byte by byte, computing for a while after each. */
let copier: Uint8Array;
beforeAll(async () => {
  const main = `while (true) {
    store<usize>(piece, buffer); store<u32>(piece + 4, 1);
    if (fd_read(0, piece, 1, piece + 8) || load<u32>(piece + 8) == 0) break;
    write(1, String.UTF8.decodeUnsafe(buffer, 1));
    for (let n = 0; n < 100_000; n++) store<i32>(buffer + 8, n);
  }`;
  copier = rewrite(await compiled(main, 'const buffer = memory.data(16);'));
});

const task = { index: 0 };
const layer: Layer = { kind: 'module', path: 'own.js', options: { from: 1 } };

async function opened(
  source: string,
  overrides: Partial<EngineContext> = {},
  layers: Layer[] = [layer],
) {
  const moduleUrls = new Map([['own.js', `data:text/javascript,${encodeURIComponent(source)}`]]);
  const program = await openCommand(
    copier,
    { version: 3, checked: true, moduleUrls, ...overrides },
    'stoppable',
  );
  program.setLayers!(layers);
  return program;
}

/** Replaces each byte that is read by its number. It counts before it passes the call on. */
const numbering = `export default (call, next, { state, options }) => {
  if (call.op !== 'read') return next(call);
  state.count = (state.count ?? options.from - 1) + 1;
  const { data } = next(call);
  return { data: data.map(() => 48 + state.count) };
};`;

test('a module changes what a program reads, and its state starts over with each item', async () => {
  const program = await opened(numbering);
  for (let item = 0; item < 2; item++)
    expect(await program.run('abc', task)).toMatchObject({ stdout: '1234' });
});

test('module state resumes in another sandbox, and the interval can be replayed', async () => {
  let [now, turns] = [0, 0];
  let paused: () => void;
  const nextTurn = async () => (++turns < 3 ? undefined : new Promise<void>(() => paused()));
  const first = await opened(numbering, { elapsed: () => (now += 1_000), nextTurn });
  await new Promise<void>((resolve) => {
    paused = resolve;
    void first.run('abcdefgh', task);
  });
  const state = [concatBytes([...(await first.save!(true))!.parts])];
  expect(await (await opened(numbering)).run('abcdefgh', task, state)).toMatchObject({
    stdout: '123456789',
  });
  expect(await (await opened(numbering)).reaches!('abcdefgh', task, [], state)).toBe(true);
  expect(
    await (
      await opened(numbering.replace('48', '49'))
    ).reaches!('abcdefgh', task, [], state),
  ).toBe(false);
});

test('a call that waits for a shared file counts once', async () => {
  const shared = [
    { role: 'stoppable', path: 'tool', bytes: copier.length },
    { role: 'data', path: 'rows', bytes: 3 },
  ] as const;
  const read = async (file: number) => new Uint8Array(file === 0 ? copier : [1, 2, 3]);
  expect(
    await (await opened(numbering, { code: 'tool < rows', shared, read })).run('', task),
  ).toMatchObject({ stdout: '123' });
});

test.each([
  ['throws', '() => { throw new RangeError("no"); }', 'threw at read: RangeError: no'],
  ['returns nothing', '(call, next) => { next(call); }', 'no valid answer to read'],
  ['is async', 'async (call, next) => next(call)', 'must not be async'],
  ['overruns the buffer', '() => ({ data: new Uint8Array(2) })', 'no valid answer to read'],
  ['makes the program wait for ever', '() => ({ waitsFor: "outside" })', 'no valid answer to read'],
  [
    'passes a call on twice',
    '(call, next) => { next(call); try { next(call); } catch {} return 2; }',
    'may call next() once',
  ],
  [
    'keeps a function',
    '(call, next, { state }) => { state.f = next; return next(call); }',
    'cannot be saved',
  ],
  [
    'keeps too much',
    '(call, next, { state }) => { state.all = new Uint8Array(1e5); return next(call); }',
    'more than 64 KiB',
  ],
])('the item fails if the module %s', async (_, source, message) => {
  await expect((await opened(`export default ${source};`)).run('a', task)).rejects.toThrow(message);
});

test('a module that does not load, or was not preloaded, is never skipped', async () => {
  await expect(opened('throw new Error("broken");')).rejects.toThrow(
    '"own.js" does not load: Error: broken',
  );
  await expect(opened('export const other = 1;')).rejects.toThrow('must have `export default');
  await expect(
    (await opened(numbering, {}, [{ kind: 'module', path: 'other.js' }])).run('a', task),
  ).rejects.toThrow('not preloaded');
});
