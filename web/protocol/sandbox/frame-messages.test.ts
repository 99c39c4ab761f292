import { expect, test } from 'vitest';
import fc from 'fast-check';
import { stateBytesMax } from '../limits.ts';
import {
  readBytesMax,
  isStillMessage,
  parseFrameMessage,
  parseWorkerRequest,
  parseSavedState,
  parseWorkerMessage,
  type ExpectedResults,
} from './frame-messages.ts';

const expected: ExpectedResults = { next: 3, end: 6, resultItemBytesMax: 4 };
const good = () => ({
  first: 3,
  bytes: Uint8Array.of(1, 2),
  ends: Uint32Array.of(1, 2),
  tookMs: Float32Array.of(0, 1),
  errors: [] as unknown[],
});
const results = (change: object) => ({
  t: 'results',
  results: { ...good(), ...change },
  lines: [{ index: 3, text: 'x' }],
});

test('accepts valid results from the Worker and from the relay', () => {
  expect(parseWorkerMessage(results({}), expected)).toEqual(results({}));
  const event = { type: 'results', results: good() };
  expect(parseFrameMessage({ t: 'event', event, lines: [] }, expected)).toEqual({
    t: 'event',
    event,
    lines: [],
  });
});

test('a failed item has an empty value', () => {
  const error = { index: 4, name: 'Error', message: 'no luck', stack: '' };
  expect(
    parseWorkerMessage(
      results({ bytes: Uint8Array.of(1), ends: Uint32Array.of(1, 1), errors: [error] }),
      expected,
    ),
  ).toBeDefined();
  expect(parseWorkerMessage(results({ errors: [error] }), expected)).toBeUndefined();
});

test.each<[string, object]>([
  ['start at the wrong index', { first: 4 }],
  [
    'are empty',
    { ends: new Uint32Array(0), tookMs: new Float32Array(0), bytes: new Uint8Array(0) },
  ],
  [
    'have more items than requested',
    { ends: new Uint32Array(4), tookMs: new Float32Array(4), bytes: new Uint8Array(0) },
  ],
  ['have descending offsets', { ends: Uint32Array.of(2, 1) }],
  ['end before their bytes do', { bytes: Uint8Array.of(1, 2, 3) }],
  ['have an oversized value', { bytes: new Uint8Array(6), ends: Uint32Array.of(5, 6) }],
  ['have a NaN duration', { tookMs: Float32Array.of(0, Number.NaN) }],
  ['have a negative duration', { tookMs: Float32Array.of(0, -1) }],
  ['are not bytes', { bytes: [1, 2] }],
  ['have errors for other items', { errors: [{ index: 9, name: '', message: '', stack: '' }] }],
  ['have errors that are not strings', { errors: [{ index: 3, name: 1, message: '', stack: '' }] }],
])('results that %s are refused', (_, change) => {
  expect(parseWorkerMessage(results(change), expected)).toBeUndefined();
});

test('rejects unrequested results', () => {
  expect(parseWorkerMessage(results({}), undefined)).toBeUndefined();
});

test('a small view does not retain its large buffer', () => {
  const bytes = new Uint8Array(1_000_000).subarray(10, 12);
  const parsed = parseWorkerMessage(results({ bytes }), expected);
  expect(parsed?.t === 'results' && parsed.results.bytes.buffer.byteLength).toBe(2);
});

test('drops unknown fields', () => {
  const message = {
    t: 'log',
    lines: [{ index: 3, text: 'x', port: {} }],
    port: {},
    __proto__: { more: 1 },
  };
  expect(parseWorkerMessage(message, expected)).toEqual({
    t: 'log',
    lines: [{ index: 3, text: 'x' }],
  });
});

test('the parsers never throw', () => {
  fc.assert(
    fc.property(
      fc.anything({ withTypedArray: true, withNullPrototype: true, withBigInt: true }),
      fc.constantFrom('ready', 'failed', 'results', 'progress', 'log', 'event', 'pong'),
      (value, t) => {
        for (const message of [
          value,
          { t, results: value, event: value, error: value, index: value, n: value },
        ]) {
          parseWorkerMessage(message, expected);
          parseFrameMessage(message, expected);
        }
      },
    ),
  );
});

test('a Worker can read only the shared files of its job', () => {
  const job = {
    shared: [{ role: 'data' as const, path: 'map.csv', bytes: readBytesMax + 10 }],
    resultItemBytesMax: 8,
  };
  const ask = (range: unknown, id: unknown = 1) =>
    parseWorkerRequest({ t: 'ask', id, range, more: 'x' }, job);
  expect(ask({ file: 0, from: 0, end: 10, extra: 1 })).toEqual({
    t: 'ask',
    id: 1,
    range: { file: 0, from: 0, end: 10 },
  });
  expect(parseWorkerRequest({ t: 'ready' }, job)).toBeUndefined();
  for (const range of [
    undefined,
    { file: 1, from: 0, end: 1 },
    { file: -1, from: 0, end: 1 },
    { file: 0, from: 5, end: 5 },
    { file: 0, from: -1, end: 5 },
    { file: 0, from: 0.5, end: 5 },
    { file: 0, from: 20, end: readBytesMax + 11 },
    { file: 0, from: 0, end: readBytesMax + 1 },
    { file: '0', from: 0, end: 1 },
  ])
    expect(ask(range)).toBe('wrong');
  expect(ask({ file: 0, from: 0, end: 1 }, 'x')).toBe('wrong');
  expect(
    parseWorkerRequest({ t: 'ask', id: 1, range: { file: 0, from: 0, end: 1 } }, undefined),
  ).toBe('wrong');
});

test('a Worker can save states only if its job has checkpoints, up to the result size limit', () => {
  const job = { checkpoints: true as const, resultItemBytesMax: 8 };
  const state = Uint8Array.of(1, 2);
  const keep = { t: 'keep', id: 1, index: 3, state };
  expect(parseWorkerRequest({ ...keep, more: 'x' }, job)).toEqual(keep);
  expect(parseWorkerRequest(keep, { resultItemBytesMax: 8 })).toBe('wrong');
  for (const wrong of [
    { state: new Uint8Array(9) },
    { state: 'x' },
    { index: -1 },
    { index: 0.5 },
    { id: '1' },
  ])
    expect(parseWorkerRequest({ ...keep, ...wrong }, job)).toBe('wrong');
});

test('accepts a saved state only if requested, for a running item, and within the size limit', () => {
  const state = new Blob([Uint8Array.of(1)]);
  const saved = { t: 'saved', index: 3, follows: false, state };
  expect(parseSavedState({ ...saved, more: 'x' }, expected, true)).toEqual(saved);
  expect(
    parseSavedState({ t: 'saved', index: 3, follows: false, state: null }, undefined, true),
  ).toMatchObject({ state: null });
  expect(parseSavedState({ t: 'ready' }, expected, true)).toBeUndefined();
  expect(parseSavedState(saved, expected, false)).toBe('wrong');
  expect(parseSavedState(saved, undefined, true)).toBe('wrong');
  const large = Object.defineProperty(new Blob([]), 'size', { value: stateBytesMax + 1 });
  for (const wrong of [
    { state: large },
    { state: Uint8Array.of(1) },
    { state: {} },
    { index: 6 },
    { index: -1 },
    { follows: 'x' },
  ])
    expect(parseSavedState({ ...saved, ...wrong }, expected, true)).toBe('wrong');
});

test('ignores a pause message from code that could keep computing', () => {
  expect(
    (['wasi', 'js', 'python'] as const).map((runtime) =>
      isStillMessage({ t: 'still' }, { runtime }),
    ),
  ).toEqual([true, false, false]);
  expect(isStillMessage({ t: 'still' }, { runtime: 'wasi', modules: ['layer.js'] })).toBe(false);
});
