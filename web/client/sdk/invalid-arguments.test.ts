// An invalid argument of any type gives a LullError with a message; nothing is stored and nothing
// breaks.
import { describe, expect, it, onTestFinished, vi } from 'vitest';
import { TestGroup } from '../../kernel/testing/test-group.ts';
import { bytesIn } from '../../lib/bytes/buffer-views.ts';
import { Listeners } from './lib/listeners.ts';
import { connect } from './remote/connect.ts';
import { lullOf } from './testing/lull-of.ts';
import type { Lull } from '../api/types.ts';

/** The API as untyped code sees it. */
type Untyped = Record<
  keyof Lull,
  (...args: unknown[]) => Promise<unknown> & { ready: Promise<void> }
>;

async function alone() {
  const group = new TestGroup({
    seed: 'wrong arguments',
    script: (index) => ({ ms: 1, value: index }),
  });
  const peer = await group.start('only');
  const lull = lullOf(group, peer);
  return { group, lull, untyped: lull as unknown as Untyped };
}

const fn = (n: number) => n;

describe('invalid arguments are rejected', () => {
  it('by map', async () => {
    const { group, lull, untyped } = await alone();
    for (const [given, message] of [
      [[undefined, [1]], '"code" must be a function'],
      [[{}, [1]], '"code" must be a function'],
      [[{ object: 'abc' }, [1]], 'Invalid object reference'],
      [['', [1]], 'There is no code'],
      [[fn], 'Inputs must be a list'],
      [[fn, 'abc'], 'Inputs must be a list'],
      [[fn, new Set([1])], 'pass [...values]'],
      [[fn, []], 'nothing to run'],
      [[fn, { range: [0] }], 'A range must be two integers'],
      [[fn, { range: [5, 2] }], 'A range must be two integers'],
      [[fn, { lines: 'my file' }], 'Invalid object reference'],
      [[fn, { lines: null }], 'Invalid object reference'],
      [[fn, { chunks: undefined, bytes: 5 }], 'Invalid object reference'],
      [[fn, [1], { limits: null }], '"limits" must be an object'],
    ] as [unknown[], string][])
      await expect(group.clock.finish(untyped.map(...given).ready)).rejects.toMatchObject({
        name: 'LullError',
        message: expect.stringContaining(message),
      });
    expect(() => untyped.map(fn, [1], { signal: new AbortController() })).toThrow(
      '"signal" must be an AbortSignal',
    );
    for (const options of ['a name', null])
      expect(() => untyped.map(fn, [1], options)).toThrow('Options must be an object');
    expect(() => untyped.map(Math.sqrt, [1])).toThrow('A built-in function cannot be sent');
    expect(lull.jobs()).toEqual([]);
  });

  it('by submit, find, put and get', async () => {
    const { group, untyped } = await alone();
    for (const [asked, message] of [
      [untyped.submit(), 'A job must be an object'],
      [untyped.submit(fn, [1]), 'A job must be an object'],
      [untyped.find(5), 'A job id must be 64 hex digits'],
      [untyped.put(5), 'The data must be bytes, a Blob or a string'],
      [untyped.put(null), 'The data must be bytes, a Blob or a string'],
      [untyped.put('text', 'name.txt'), 'Options must be an object'],
      [untyped.put('text', null), 'Options must be an object'],
      [untyped.put('text', { expiresAt: 'tomorrow' }), '"expiresAt" must be a Date'],
      [untyped.put('text', { expiresAt: new Date(0) }), '"expiresAt" must be in the future'],
      [untyped.get(), 'Invalid object reference'],
      [untyped.get({}), 'Invalid object reference'],
      [untyped.get('abc'), 'Invalid object reference'],
      [untyped.get('0'.repeat(64), null), 'Options must be an object'],
    ] as const)
      await expect(group.clock.finish(asked)).rejects.toMatchObject({
        name: 'LullError',
        code: 'bad-input',
        message: expect.stringContaining(message),
      });
    expect(untyped.job(undefined)).toBeUndefined();
  });

  it('by the methods of a job', async () => {
    const { group, lull } = await alone();
    const job = await group.clock.finish(
      lull.submit({ name: 'any', code: 'export default (n) => n', inputs: { range: [0, 5] } }),
    );
    const untyped = job as unknown as Record<string, (...args: unknown[]) => Promise<unknown>>;
    for (const asked of [
      untyped['peek']!('a', 1),
      untyped['peek']!(0),
      untyped['inputs']!(-1, 1),
      untyped['retry']!(5),
      untyped['retry']!(['first']),
      untyped['setPriority']!('high'),
    ])
      await expect(group.clock.finish(asked)).rejects.toMatchObject({
        name: 'LullError',
        code: 'bad-input',
      });
    expect(() => untyped['subscribe']!('me')).toThrow('subscribe() takes a function.');
  });
});

it('a listener that throws does not block the others', () => {
  const listeners = new Listeners();
  let heard = 0;
  const thrown: (() => void)[] = [];
  vi.spyOn(globalThis, 'queueMicrotask').mockImplementation((task) => void thrown.push(task));
  listeners.add(() => {
    throw new Error('mine');
  });
  listeners.add(() => heard++);
  listeners.notify();
  expect(heard).toBe(1);
  expect(thrown[0]).toThrow('mine');
  vi.restoreAllMocks();
});

it('a view yields only the bytes in its range, whatever its type', () => {
  const floats = new Float64Array([1.5, 2]).subarray(1);
  expect(bytesIn(floats)).toEqual(new Uint8Array(new Float64Array([2]).buffer));
  expect(bytesIn(new DataView(new Uint8Array([1, 2, 3]).buffer, 1))).toEqual(
    new Uint8Array([2, 3]),
  );
  expect(bytesIn(new Uint8Array([4]).buffer)).toEqual(new Uint8Array([4]));
  expect([bytesIn('text'), bytesIn(null)]).toEqual([undefined, undefined]);
});

describe('an unknown option', () => {
  it('is refused if it would leave an app public', async () => {
    const { group, lull, untyped } = await alone();
    const app = lull.app('a'.repeat(64));
    for (const options of [{ acess: 'invited' }, { who: 'invited' }, { private: true }])
      for (const call of [
        () => untyped.host(fn, options),
        () => app.configure(options as never),
        () => app.upgrade('code', options as never),
      ])
        await expect(group.clock.finish<unknown>(call())).rejects.toThrow(
          /^Unknown option.*access/,
        );
    await expect(
      group.clock.finish(untyped.host({ onCall: fn, access: 'invited' })),
    ).rejects.toThrow('Unknown app function "access"');
    expect(lull.apps()).toEqual([]);
  });

  const signal = AbortSignal.abort();
  it.each<[string, string, string, (lull: Lull, options: object) => unknown]>([
    ['connect', 'timeout', 'timeoutMs', (_, o) => connect('http://localhost', { ...o, signal })],
    ['put', 'nmae', 'name', (lull, o) => lull.put('a', o)],
    ['get', 'onprogress', 'onProgress', (lull, o) => lull.get('a', o)],
    [
      'map',
      'byte',
      'bytes',
      (lull, o) => lull.map(fn, { chunks: new Blob(['a']), ...o } as never).ready,
    ],
    ['app', 'credentials', 'credential', (lull, o) => lull.app('a'.repeat(64), o)],
    ['donate', 'finsh', 'finish', (lull, o) => lull.donate(false, undefined, o)],
    [
      'stream',
      'ordre',
      'order',
      (lull, o) => lull.map(fn, []).stream(o)[Symbol.asyncIterator]().next(),
    ],
    ['reduced', 'acknowlege', 'acknowledge', (lull, o) => lull.map(fn, []).reduced(o)],
  ])('is refused by %s', async (_, slip, meant, call) => {
    const { group, lull } = await alone();
    vi.stubGlobal('document', {});
    onTestFinished(() => void vi.unstubAllGlobals());
    const calling = async () => call(lull, { [slip]: true });
    await expect(group.clock.finish(calling())).rejects.toThrow(
      `Unknown option "${slip}". Did you mean "${meant}"?`,
    );
  });
});
