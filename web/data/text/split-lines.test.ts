import { describe, expect, it } from 'vitest';
import { linesIn, LineReader, linesOf } from './split-lines.ts';

const utf16 = (text: string) => Buffer.from(text, 'utf16le');
/** Reads the bytes in chunks of `size`. */
function inParts(bytes: Uint8Array, size: number): string[] {
  const reader = new LineReader();
  const lines: string[] = [];
  for (let at = 0; at < bytes.length; at += size)
    lines.push(...reader.push(bytes.subarray(at, at + size)));
  return [...lines, ...reader.end()];
}

describe('LineReader', () => {
  it.each([
    ['', []],
    ['a', ['a']],
    ['a\r\n\nb\n', ['a', '', 'b']],
    ['ant\rbee\rcicada\r', ['ant', 'bee', 'cicada']],
    ['\n\n', ['', '']],
    ['a\r\r\nb', ['a', '', 'b']],
    ['\uFEFFa\n\uFEFFb\n', ['a', 'b']],
    ['日本語\r🦢\u2028🦢', ['日本語', '🦢\u2028🦢']],
  ])('splits any line ending, at any chunk boundary: %j', (text, lines) => {
    expect(linesOf(text)).toEqual(lines);
    const saved = [Buffer.from(text), utf16(`\uFEFF${text}`), utf16(`\uFEFF${text}`).swap16()];
    for (const bytes of saved)
      for (let size = 1; size <= bytes.length; size++) expect(inParts(bytes, size)).toEqual(lines);
  });

  it.each([
    [
      'UTF-16 without a mark',
      utf16('Zoë\nAnna\n'),
      'Line 1 contains a NUL byte, so the file is binary, or UTF-16 without a byte-order mark',
    ],
    [
      'Windows-1252',
      Buffer.from('Anna\r\n\r\nZoë\r\n', 'latin1'),
      'Line 3 is not valid UTF-8, and may be Windows-1252',
    ],
    [
      'UTF-8 whose last character is cut off',
      Buffer.from('Anna\nZoë').subarray(0, -1),
      'Line 2 is not valid UTF-8',
    ],
    [
      'UTF-16 whose last character is cut off',
      utf16('\uFEFFAnna\nZoë').subarray(0, -1),
      'Line 2 is not valid UTF-16',
    ],
  ])('rejects %s, naming the line, the cause and the remedy', (_, bytes, message) => {
    for (let size = 1; size <= bytes.length; size++) {
      expect(() => inParts(bytes, size)).toThrow(message);
      expect(() => inParts(bytes, size)).toThrow('Save the file as UTF-8');
    }
    expect(() => linesIn(bytes)).toThrow(message);
  });

  it('rejects an endless line soon after the limit', () => {
    const [reader, mebibyte] = [new LineReader(), Buffer.alloc(2 ** 20, 'x')];
    reader.push(Buffer.from('first\n'));
    for (let count = 0; count <= 16; count++) reader.push(mebibyte);
    expect(() => reader.push(mebibyte)).toThrow('Line 2 is longer than 16 MiB');
  });

  it('accepts a literal replacement character', () => {
    expect(linesIn(Buffer.from('a\uFFFDb\n'))).toEqual(['a\uFFFDb']);
  });
});
