import { expect, test } from 'vitest';
import { makeFile } from '../../../lib/encoding/file-values.ts';
import { encodeValue } from '../../../lib/encoding/value-codec.ts';
import { readDownload, readJsonDownload } from './downloaded-results.ts';
import { toJson } from '../../values/write-json.ts';
import { typesOf } from './value-types.ts';

const ok = (index: number, value: unknown) => ({ index, value, by: [], tookMs: 1 });
const failed = (index: number) => ({ index, error: { message: 'no' }, by: [], tookMs: 1 });
const json = toJson;

const downloadOf = (value: unknown, more = {}) =>
  json({
    job: { name: 'first', state: 'done', items: 1 },
    results: [ok(0, value)],
    types: { 0: typesOf(value) },
    ...more,
  });

test.each<[unknown]>([
  [undefined],
  [[NaN, -0, 0, Infinity, -Infinity, 1e21, 2n ** 70n, null]],
  [['NaN', '5', '2026-05-01T00:00:00.000Z', { base64: 'AQ==' }, { type: 'Map', members: 1 }]],
  [{ at: new Date(5), never: new Date(NaN), constructor: 1n }],
  [new Map<unknown, unknown>([[1n, new Set([NaN, 'NaN'])]])],
  [
    new Map<string, unknown>([
      ['total', 1n],
      ['2023', NaN],
      ['__proto__', new Map()],
    ]),
  ],
  [[new Float32Array([0.1, NaN, -0]), new Int16Array([-1]), new BigUint64Array([2n ** 63n])]],
  [[Uint8Array.of(1), Uint8ClampedArray.of(2), Uint8Array.of(3).buffer]],
  [makeFile(Uint8Array.of(1), 'a.bin', { type: 'a/b', lastModified: 7 })],
  [makeFile(Uint8Array.of(1), undefined, { type: '' })],
])('%o comes back exactly, without a note', (value) => {
  const { results, notes } = readJsonDownload(downloadOf(value))!;
  expect([encodeValue(results[0]!.value), notes]).toEqual([encodeValue(value), []]);
});

test('an edit counts, and one that cannot have the recorded type is refused', () => {
  const text = downloadOf({ x: NaN, n: 5n });
  const edited = text.replace('"NaN"', '1.5').replace('"5"', '6');
  expect(readJsonDownload(edited)!.results[0]!.value).toEqual({ x: 1.5, n: 6n });
  expect(() => readJsonDownload(text.replace('"5"', '"five"'))).toThrow('item 0 does not fit');
});

test('a record of types cannot reach a prototype', () => {
  const types = JSON.parse('{"0":{"members":{"__proto__":{"members":{"toString":"undefined"}}}}}');
  expect(readJsonDownload(downloadOf({}, { types }))!.results[0]!.value).toEqual({});
  expect(() => readJsonDownload(downloadOf({}, { types: { 0: 'constructor' } }))).toThrow('fit');
});

test.each<[string, object, string]>([
  ['an earlier release', { types: undefined }, 'This file does not record types.'],
  ['a Python job', { runtime: 'python' }, 'Python returned these values'],
  ['a running job', { job: { name: 'n', state: 'running', items: 3 } }, 'Skipped its items 1–2.'],
  ['unchecked results', { results: [{ ...ok(0, 1), checked: 'pending' }] }, 'not been checked'],
])('a download of %s has a note', (_, more, note) => {
  expect(readJsonDownload(downloadOf(1, more))!.notes).toEqual([expect.stringContaining(note)]);
});

test('lines of results are put in input order, without the failed ones', () => {
  const text = [ok(3, 'd'), failed(1), ok(0, 'a')].map((line) => `${json(line)}\r\n`).join('');
  expect(readDownload(text, 'a.ndjson')).toEqual({
    results: [
      { index: 0, value: 'a' },
      { index: 3, value: 'd' },
    ],
    notes: [expect.stringContaining('Skipped its items 1–2.'), expect.stringContaining('types')],
  });
  expect(() => readDownload(text + text, 'a.ndjson')).toThrow('two results of item 0');
});

test('other JSON is not taken for a download', () => {
  for (const text of ['{"job":{"name":"a"}}\n{"job":{"name":"b"}}', downloadOf(1).slice(0, -9)]) {
    expect(readJsonDownload(text)).toBeUndefined();
    expect(() => readDownload(text, 'a.json')).toThrow('a.json is not a whole download');
  }
});

test('a bare list of results is read too, and a refusal names the field', () => {
  expect(readDownload(json([ok(0, 'a')]), 'a.json').results).toEqual([{ index: 0, value: 'a' }]);
  expect(() => readDownload(json([{ tookMs: 1 }]), 'a.json')).toThrow('"0.index" is missing');
});
