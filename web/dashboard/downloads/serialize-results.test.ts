import { describe, expect, it } from 'vitest';
import { makeFile } from '../../lib/encoding/file-values.ts';
import type { Result } from '../../client/api/types.ts';
import { fileNameOf, jsonChunks, ndjsonChunks } from './serialize-results.ts';

const ok = (index: number, value: unknown): Result => ({
  index,
  value,
  by: ['aa'],
  tookMs: 1.23456,
});

describe('the JSON download', () => {
  it('is valid JSON, including bytes and big integers', () => {
    const text = [
      ...jsonChunks(
        { id: 'j', name: 'n', state: 'done', items: 2 },
        [ok(0, { n: 5n, data: new Uint8Array([1, 2, 3]) }), ok(1, new Map([['k', 1]]))],
        { reduced: [['a', 1]] },
      ),
    ].join('');
    expect(JSON.parse(text)).toEqual({
      job: { id: 'j', name: 'n', state: 'done', items: 2 },
      results: [
        { index: 0, value: { n: '5', data: { base64: 'AQID' } }, by: ['aa'], tookMs: 1.23456 },
        { index: 1, value: { k: 1 }, by: ['aa'], tookMs: 1.23456 },
      ],
      reduced: [['a', 1]],
      types: {
        0: { members: { n: 'bigint', data: 'Uint8Array' } },
        1: { type: 'Map', keys: ['k'] },
      },
    });
  });

  it('preserves bytes, and numbers without a JSON form', () => {
    const value = {
      none: Number.NaN,
      all: new Float64Array([1.5, -Infinity]),
      big: new BigInt64Array([-5n]),
      buffer: new Uint8Array([1, 2, 3]).buffer,
      file: makeFile(Uint8Array.of(1, 2, 3), 'a.bin', { type: 'a/b' }),
    };
    expect(JSON.parse([...ndjsonChunks([ok(0, value)])].join(''))).toMatchObject({
      value: {
        none: 'NaN',
        all: [1.5, '-Infinity'],
        big: ['-5'],
        buffer: { base64: 'AQID' },
        file: { name: 'a.bin', type: 'a/b', base64: 'AQID' },
      },
    });
  });

  it('is valid JSON without results', () => {
    expect(
      JSON.parse([...jsonChunks({ id: 'j', name: 'n', state: 'queued', items: 2 }, [])].join('')),
    ).toMatchObject({
      results: [],
    });
  });
});

describe('file names', () => {
  it('keeps letters and digits of any script', () => {
    expect(fileNameOf('Julia: set/16k ', 'json')).toBe('julia-set-16k.json');
    for (const form of ['NFC', 'NFD'])
      expect(fileNameOf('Zürich'.normalize(form), 'csv')).toBe('zürich.csv');
    expect(fileNameOf('हिन्दी', 'csv')).toBe('हिन्दी.csv');
    expect(fileNameOf('../..', 'csv')).toBe('results.csv');
  });
});
