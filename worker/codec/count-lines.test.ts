import { describe, expect, it } from 'vitest';
import { initialLineScan, type LineScanState } from '../../web/lib/encoding/line-count.ts';
import { countLines } from './count-lines.ts';

const bytesOf = (text: string) => new TextEncoder().encode(text);
/**
 * Counts in chunks of `size`. Returns the total, whether all donors decode the lines alike, and
 * whether the last character is truncated.
 */
function inParts(bytes: Uint8Array, size: number) {
  let before: LineScanState = initialLineScan;
  let lines = 0;
  let plain = true;
  for (let at = 0; at < bytes.length; at += size) {
    const counted = countLines(bytes.subarray(at, at + size), before);
    plain &&= counted.plain;
    lines += counted.begun;
    before = counted;
  }
  return { lines, plain, cutOff: before.unfinished.length > 0 };
}

describe('counting lines', () => {
  const text = 'plain\nzwölf Boxkämpfer\n\n日本語\n🦢🦢\nlast';

  it('gives the same count for any chunk size', () => {
    for (let size = 1; size <= bytesOf(text).length; size++)
      expect(inParts(bytesOf(text), size)).toEqual({ lines: 6, plain: true, cutOff: false });
    expect(inParts(bytesOf('a\nb\n'), 3)).toEqual({ lines: 2, plain: true, cutOff: false });
  });

  it.each([
    ['a letter of Latin-1', [0xe4]],
    ['the rest of a character alone', [0x80]],
    ['an overlong form', [0xc0, 0xaf]],
    ['half of a surrogate pair', [0xed, 0xa0, 0x80]],
    ['a byte that UTF-8 never has', [0xff]],
    ['a NUL byte', [0]],
    ['a line end of CR alone', [0x0d]],
  ])('marks a text as not plain if it has %s', (_, odd) => {
    const bytes = Uint8Array.from([
      ...bytesOf('one\r\nzwö\r\n\r\nfour '),
      ...odd,
      ...bytesOf('more\r\nfive\r'),
    ]);
    for (let size = 1; size <= bytes.length; size++)
      expect(inParts(bytes, size)).toMatchObject({ plain: false });
    const without = bytesOf('one\r\nzwö\r\n\r\nfour more\r\nfive\r');
    for (let size = 1; size <= without.length; size++)
      expect(inParts(without, size)).toMatchObject({ plain: true, lines: 5 });
  });

  it('returns a truncated last character for the caller to judge', () => {
    expect(inParts(bytesOf('a\nb🦢').subarray(0, -1), 4)).toEqual({
      lines: 2,
      plain: true,
      cutOff: true,
    });
  });
});
