import { describe, expect, it } from 'vitest';
import { makeFile } from '../../kernel/lib/encoding/file-values.ts';
import { encodeValue } from '../../kernel/lib/encoding/value-codec.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import type { Result } from '../../client/api/types.ts';
import { csvChunks, fileNameOf, jsonChunks, ndjsonChunks } from './serialize-results.ts';

const ok = (index: number, value: unknown): Result => ({
  index,
  value,
  by: ['aa'],
  tookMs: 1.23456,
});
const csv = (results: Result[]) => [...csvChunks(results)].join('');

describe('the CSV download', () => {
  it('spreads objects over columns, and writes nested values as JSON', () => {
    expect(csv([ok(0, { a: 1, b: [1, 2] }), ok(1, { a: 'x', c: true })])).toBe(
      'index,a,b,c,error,by,took_ms\r\n0,1,"[1,2]",,,aa,1.235\r\n1,x,,true,,aa,1.235\r\n',
    );
  });

  it('uses one column for values that are not objects', () => {
    expect(csv([ok(0, 7), ok(1, 'two, "three"\nfour')])).toBe(
      'index,value,error,by,took_ms\r\n0,7,,aa,1.235\r\n1,"two, ""three""\nfour",,aa,1.235\r\n',
    );
  });

  it('renames a built-in column that clashes with a column of the value', () => {
    expect(csv([ok(0, { mean: 2, error: 0.1, item_error: 1 })])).toBe(
      'index,mean,error,item_error,item_item_error,by,took_ms\r\n0,2,0.1,1,,aa,1.235\r\n',
    );
  });

  it('writes numeric arrays as lists, bytes as base64, and an invalid date as an empty cell', () => {
    expect(
      csv([
        ok(0, new Float32Array([0.5, 2])),
        ok(1, new Uint8Array([1, 2, 3]).buffer),
        ok(2, new Date('soon')),
      ]),
    ).toBe(
      'index,value,error,by,took_ms\r\n0,"[0.5,2]",,aa,1.235\r\n1,"{""base64"":""AQID""}",,aa,1.235\r\n2,,,aa,1.235\r\n',
    );
  });

  it('writes files with their name and type, and preserves negative zero', () => {
    const file = decodeValue(
      encodeValue(makeFile(Uint8Array.of(1, 2, 3), 'a.bin', { type: 'a/b' })),
    );
    const results = [ok(0, file), ok(1, -0)];
    expect(csv(results)).toBe(
      'index,value,error,by,took_ms\r\n0,"{""name"":""a.bin"",""type"":""a/b"",""base64"":""AQID""}",,aa,1.235\r\n1,-0,,aa,1.235\r\n',
    );
    expect(JSON.parse([...ndjsonChunks(results)][0]!)).toMatchObject({
      value: { name: 'a.bin', type: 'a/b', base64: 'AQID' },
    });
  });

  it('lists failed items with their message', () => {
    const failed: Result = {
      index: 3,
      error: { message: 'no, never', name: 'Error', stack: '', input: 1 },
      by: ['aa', 'bb'],
      tookMs: 2,
    };
    expect(csv([failed])).toBe('index,value,error,by,took_ms\r\n3,,"no, never",aa bb,2\r\n');
  });

  it('escapes spreadsheet formulas, but not negative numbers', () => {
    expect(csv([ok(0, '=cmd()'), ok(1, -4)])).toContain("0,'=cmd(),");
    expect(csv([ok(1, -4)])).toContain('1,-4,');
  });
});

describe('the JSON download', () => {
  it('is valid JSON, including bytes and big integers', () => {
    const text = [
      ...jsonChunks(
        { id: 'j', name: 'n', state: 'done', items: 2 },
        [ok(0, { n: 5n, data: new Uint8Array([1, 2, 3]) }), ok(1, new Map([['k', 1]]))],
        [['a', 1]],
      ),
    ].join('');
    expect(JSON.parse(text)).toEqual({
      job: { id: 'j', name: 'n', state: 'done', items: 2 },
      results: [
        { index: 0, value: { n: '5', data: { base64: 'AQID' } }, by: ['aa'], tookMs: 1.23456 },
        { index: 1, value: [['k', 1]], by: ['aa'], tookMs: 1.23456 },
      ],
      reduced: [['a', 1]],
    });
  });

  it('preserves bytes, and numbers without a JSON form', () => {
    const value = {
      none: Number.NaN,
      all: new Float64Array([1.5, -Infinity]),
      big: new BigInt64Array([-5n]),
      buffer: new Uint8Array([1, 2, 3]).buffer,
    };
    expect(JSON.parse([...ndjsonChunks([ok(0, value)])].join(''))).toMatchObject({
      value: { none: 'NaN', all: [1.5, '-Infinity'], big: ['-5'], buffer: { base64: 'AQID' } },
    });
  });

  it('is valid JSON without results', () => {
    expect(
      JSON.parse(
        [...jsonChunks({ id: 'j', name: 'n', state: 'queued', items: 2 }, [], undefined)].join(''),
      ),
    ).toMatchObject({
      results: [],
    });
  });
});

describe('file names', () => {
  it('keeps letters and digits of any script', () => {
    expect(fileNameOf('Julia: set/16k ', 'json')).toBe('julia-set-16k.json');
    expect(fileNameOf('../..', 'csv')).toBe('results.csv');
  });
});
