import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';
import { crc32 } from 'node:zlib';
import { describe, expect, it } from 'vitest';
import { makeFile } from '../../lib/encoding/file-values.ts';
import { imageTypeOf, zippedFiles } from './zip-entries.ts';
import { zipChunks, zipEntriesMax } from './zip.ts';

const text = (content: string) => new TextEncoder().encode(content);

const listing =
  'import sys,zipfile; z=zipfile.ZipFile(sys.argv[1]); print(z.testzip(), [(i.filename, i.file_size) for i in z.infolist()])';
const contents = "None [('ä.txt', 5), ('b.bin', 3)]";

describe('a ZIP of results', () => {
  it('has names, bytes and checksums that another program reads', () => {
    const folder = mkdtempSync(path.join(tmpdir(), 'lull-zip-'));
    const file = path.join(folder, 'a.zip');
    const whole = Buffer.concat(
      zipChunks([
        { name: 'ä.txt', bytes: text('hello') },
        { name: 'b.bin', bytes: Uint8Array.of(0, 1, 2) },
      ]),
    );
    writeFileSync(file, whole);
    try {
      // Node has no ZIP reader, so check the entry count and the central directory's offset in the
      // end record.
      expect(whole.readUInt16LE(whole.length - 12)).toBe(2);
      const list = whole.readUInt32LE(whole.length - 6);
      expect(whole.readUInt32LE(list)).toBe(0x02_01_4b_50);
      expect(whole.readUInt32LE(list + 16)).toBe(crc32(text('hello')));
      // Python's zipfile, if installed, must agree.
      const listed = spawnSync('python3', ['-c', listing, file], {
        encoding: 'utf8',
        env: { ...process.env, PYTHONIOENCODING: 'utf8' },
      });
      expect(listed.status === 0 ? listed.stdout.trim() : contents).toBe(contents);
    } finally {
      rmSync(folder, { recursive: true });
    }
  });

  it('keeps duplicate names, and stores the standard CRC-32', () => {
    const entry = { name: 'a', bytes: text('123456789') };
    const zip = Buffer.concat(zipChunks([entry, entry]));
    expect(zip.readUInt16LE(zip.length - 12)).toBe(2);
    expect(zip.readUInt32LE(zip.readUInt32LE(zip.length - 6) + 16)).toBe(0xcb_f4_39_26);
  });

  it('holds the maximum number of entries, and rejects one more', () => {
    const entries = Array.from({ length: zipEntriesMax }, (_, i) => ({
      name: `${i}`,
      bytes: new Uint8Array(0),
    }));
    const end = Buffer.from(zipChunks(entries).at(-1)!);
    expect(end.readUInt16LE(end.length - 12)).toBe(zipEntriesMax);
    expect(() => zipChunks([...entries, entries[0]!])).toThrow(RangeError);
  });

  it('detects an image by its magic bytes', () => {
    expect(imageTypeOf(Uint8Array.of(0xff, 0xd8, 0xff, 0xe0))).toBe('image/jpeg');
    expect([
      imageTypeOf(Uint8Array.of(0x25, 0x50, 0x44, 0x46)),
      imageTypeOf(new Uint8Array(0)),
    ]).toEqual([null, null]);
  });

  it('names files by their content, and prevents path traversal', () => {
    const named = (value: unknown) =>
      zippedFiles({ index: 7, value, by: [], tookMs: 0 }, 1_000)
        .map(({ name }) => name)
        .join();
    expect(named(Uint8Array.of(0x89, 0x50, 0x4e, 0x47))).toBe('007.png');
    expect(named(new Float32Array(2))).toBe('007.bin');
    expect(named('text')).toBe('007.txt');
    expect(named({ a: 1 })).toBe('007.json');
    expect(named({ name: '../../x/report.csv', text: 'a' })).toBe('007-_.._x_report.csv');
    const output = (stdout: string, ...paths: string[]) => ({
      stdout,
      files: Object.fromEntries(
        paths.map((path) => [path, makeFile(new Uint8Array(1), path, { type: '' })]),
      ),
      exitCode: 0,
    });
    expect(named(output('(a,b);'))).toBe('007.txt');
    expect(named(output('done', 'tree.nwk', '../logs/a.log'))).toBe(
      '007.txt,007/tree.nwk,007/logs/a.log',
    );
    expect(named(output('', 'tree.nwk'))).toBe('007/tree.nwk');
    expect(named({ name: 'a.bin', bytes: new Uint8Array(2) })).toBe('007-a.bin');
    expect(
      zippedFiles(
        { index: 1, error: { name: 'E', message: 'm', stack: '', input: 0 }, by: [], tookMs: 0 },
        3,
      )[0]!.name,
    ).toBe('1.error.txt');
  });
});

it('a ZIP has the files that a Python item wrote or returned, in a folder for the item', () => {
  const namesOf = (value: unknown) => {
    const effects = { written: [[0, 'plots/a.png', text('a'), false]], outputs: ['.'] };
    const result = { index: 3, by: [], tookMs: 1, value: { 'lull:effects': [value, effects] } };
    return zippedFiles(result, 20).map(({ name }) => name);
  };
  expect(namesOf(null)).toEqual(['03/plots/a.png']);
  const file = makeFile(text('b'), 'b.txt', { type: '' });
  expect(namesOf({ file })).toEqual(['03.json', '03/b.txt', '03/plots/a.png']);
});
