import { expect, test } from 'vitest';
import fc from 'fast-check';
import { stateBytesMax } from '../limits.ts';
import {
  answerBytesMax,
  isStill,
  parseFrameMessage,
  parseQuestion,
  parseSaved,
  parseWorkerMessage,
  type Expected,
} from './sandbox-frame.ts';

const expected: Expected = { next: 3, end: 6, resultItemBytesMax: 4 };
const good = () => ({
  first: 3,
  bytes: Uint8Array.of(1, 2),
  ends: Uint32Array.of(1, 2),
  tookMs: Float32Array.of(0, 1),
  errors: [] as unknown[],
});
const results = (change: object) => ({ t: 'results', results: { ...good(), ...change }, lines: [{ index: 3, text: 'x' }] });

test('results that fit pass, from the Worker and from the relay', () => {
  expect(parseWorkerMessage(results({}), expected)).toEqual(results({}));
  const event = { type: 'results', results: good() };
  expect(parseFrameMessage({ t: 'event', event, lines: [] }, expected)).toEqual({ t: 'event', event, lines: [] });
});

test('a failed item has an empty value', () => {
  const error = { index: 4, name: 'Error', message: 'no luck', stack: '' };
  expect(parseWorkerMessage(results({ bytes: Uint8Array.of(1), ends: Uint32Array.of(1, 1), errors: [error] }), expected)).toBeDefined();
  expect(parseWorkerMessage(results({ errors: [error] }), expected)).toBeUndefined();
});

test.each<[string, object]>([
  ['begin elsewhere', { first: 4 }],
  ['hold nothing', { ends: new Uint32Array(0), tookMs: new Float32Array(0), bytes: new Uint8Array(0) }],
  ['hold more items than asked for', { ends: new Uint32Array(4), tookMs: new Float32Array(4), bytes: new Uint8Array(0) }],
  ['go backwards', { ends: Uint32Array.of(2, 1) }],
  ['end before their bytes do', { bytes: Uint8Array.of(1, 2, 3) }],
  ['hold a value past its bound', { bytes: new Uint8Array(6), ends: Uint32Array.of(5, 6) }],
  ['took no time that is', { tookMs: Float32Array.of(0, Number.NaN) }],
  ['took less than none', { tookMs: Float32Array.of(0, -1) }],
  ['are no bytes', { bytes: [1, 2] }],
  ['come with errors of items elsewhere', { errors: [{ index: 9, name: '', message: '', stack: '' }] }],
  ['come with errors that are no text', { errors: [{ index: 3, name: 1, message: '', stack: '' }] }],
])('results that %s are refused', (_, change) => {
  expect(parseWorkerMessage(results(change), expected)).toBeUndefined();
});

test('results nobody asked for are refused', () => {
  expect(parseWorkerMessage(results({}), undefined)).toBeUndefined();
});

test('a small view does not drag its large buffer along', () => {
  const bytes = new Uint8Array(1_000_000).subarray(10, 12);
  const parsed = parseWorkerMessage(results({ bytes }), expected);
  expect(parsed?.t === 'results' && parsed.results.bytes.buffer.byteLength).toBe(2);
});

test('only known fields pass', () => {
  const message = { t: 'log', lines: [{ index: 3, text: 'x', port: {} }], port: {}, __proto__: { more: 1 } };
  expect(parseWorkerMessage(message, expected)).toEqual({ t: 'log', lines: [{ index: 3, text: 'x' }] });
});

test('whatever arrives, the parsers answer', () => {
  fc.assert(
    fc.property(
      fc.anything({ withTypedArray: true, withNullPrototype: true, withBigInt: true }),
      fc.constantFrom('ready', 'failed', 'results', 'progress', 'log', 'event', 'pong'),
      (value, t) => {
        for (const message of [value, { t, results: value, event: value, error: value, index: value, n: value }]) {
          parseWorkerMessage(message, expected);
          parseFrameMessage(message, expected);
        }
      },
    ),
  );
});

test('a Worker may ask for what its job shares, and for nothing else', () => {
  const job = { shared: [{ role: 'data' as const, path: 'map.csv', bytes: answerBytesMax + 10 }], resultItemBytesMax: 8 };
  const ask = (range: unknown, id: unknown = 1) => parseQuestion({ t: 'ask', id, range, more: 'x' }, job);
  expect(ask({ file: 0, from: 0, end: 10, extra: 1 })).toEqual({ t: 'ask', id: 1, range: { file: 0, from: 0, end: 10 } });
  expect(parseQuestion({ t: 'ready' }, job)).toBeUndefined();
  for (const range of [
    undefined,
    { file: 1, from: 0, end: 1 },
    { file: -1, from: 0, end: 1 },
    { file: 0, from: 5, end: 5 },
    { file: 0, from: -1, end: 5 },
    { file: 0, from: 0.5, end: 5 },
    { file: 0, from: 20, end: answerBytesMax + 11 },
    { file: 0, from: 0, end: answerBytesMax + 1 },
    { file: '0', from: 0, end: 1 },
  ])
    expect(ask(range)).toBe('wrong');
  expect(ask({ file: 0, from: 0, end: 1 }, 'x')).toBe('wrong');
  expect(parseQuestion({ t: 'ask', id: 1, range: { file: 0, from: 0, end: 1 } }, undefined)).toBe('wrong');
});

test('a Worker may save states where its job has checkpoints, as large as a result', () => {
  const job = { checkpoints: true as const, resultItemBytesMax: 8 };
  const state = Uint8Array.of(1, 2);
  const keep = { t: 'keep', id: 1, index: 3, state };
  expect(parseQuestion({ ...keep, more: 'x' }, job)).toEqual(keep);
  expect(parseQuestion(keep, { resultItemBytesMax: 8 })).toBe('wrong');
  for (const wrong of [{ state: new Uint8Array(9) }, { state: 'x' }, { index: -1 }, { index: 0.5 }, { id: '1' }])
    expect(parseQuestion({ ...keep, ...wrong }, job)).toBe('wrong');
});

test('a state comes only when the page has asked for it, of an item that runs, and not too large', () => {
  const state = new Blob([Uint8Array.of(1)]);
  const saved = { t: 'saved', index: 3, follows: false, state };
  expect(parseSaved({ ...saved, more: 'x' }, expected, true)).toEqual(saved);
  expect(parseSaved({ t: 'saved', index: 3, follows: false, state: null }, undefined, true)).toMatchObject({ state: null });
  expect(parseSaved({ t: 'ready' }, expected, true)).toBeUndefined();
  expect(parseSaved(saved, expected, false)).toBe('wrong');
  expect(parseSaved(saved, undefined, true)).toBe('wrong');
  const large = Object.defineProperty(new Blob([]), 'size', { value: stateBytesMax + 1 });
  for (const wrong of [{ state: large }, { state: Uint8Array.of(1) }, { state: {} }, { index: 6 }, { index: -1 }, { follows: 'x' }])
    expect(parseSaved({ ...saved, ...wrong }, expected, true)).toBe('wrong');
});

test('code that could compute on is not believed when it says that it stands still', () => {
  expect((['wasi', 'js', 'python'] as const).map((runtime) => isStill({ t: 'still' }, { runtime }))).toEqual([true, false, false]);
  expect(isStill({ t: 'still' }, { runtime: 'wasi', modules: ['layer.js'] })).toBe(false);
});
