import { gzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { PackageError } from './package-error.ts';
import { unpackTarball } from './unpack-tarball.ts';

function entry(
  name: string,
  content = '',
  { type = '0', prefix = '', size = content.length.toString(8) } = {},
): Buffer {
  const bytes = Buffer.alloc(512 + Math.ceil(content.length / 512) * 512);
  const fields = { 0: name, 124: size, 156: type, 257: 'ustar', 345: prefix, 512: content };
  for (const [offset, text] of Object.entries(fields)) bytes.write(text, Number(offset));
  return bytes;
}

const packed = (...entries: Buffer[]) => new Uint8Array(gzipSync(Buffer.concat(entries)));

const textsIn = (tarball: Uint8Array<ArrayBuffer>) =>
  Object.fromEntries(
    [...unpackTarball('a@1.0.0', tarball)].map(([path, bytes]) => [
      path,
      Buffer.from(bytes).toString(),
    ]),
  );

test('long names are read in all three forms, and links and folders are left out', () => {
  const tarball = packed(
    entry('node/lib/', '', { type: '5' }),
    entry('a.js', 'ustar', { prefix: 'node/deep' }),
    entry('PaxHeader', '9 uid=10\n24 path=node/a b=c.js\n', { type: 'x' }),
    entry('cut', 'pax'),
    entry('././@LongLink', 'node/gnu.js\0', { type: 'L' }),
    entry('cut', 'gnu'),
    entry('node/link', '', { type: '2' }),
    entry('./node/./empty.js'),
    Buffer.alloc(1_024),
  );
  const expected = { 'deep/a.js': 'ustar', 'a b=c.js': 'pax', 'gnu.js': 'gnu', 'empty.js': '' };
  expect(textsIn(tarball)).toEqual(expected);
  expect(textsIn(Uint8Array.from([...tarball, ...new Uint8Array(20_000)]))).toEqual(expected);
});

test.each([
  ['a parent folder', packed(entry('package/../../job.js')), 'leaves its folder'],
  ['backslashes', packed(entry('package\\..\\job.js')), 'leaves its folder'],
  ['an absolute path', packed(entry('/job/job.js')), 'leaves its folder'],
  ['a negative size', packed(entry('package/a', '', { size: '-1000' })), 'damaged'],
  ['a size beyond its end', packed(entry('package/a', '', { size: '7777' })), 'damaged'],
  ['no gzip header', new Uint8Array(entry('package/a')), 'a@1.0.0 cannot be unpacked'],
])('a tarball with %s is refused', (_, tarball, message) => {
  expect(() => textsIn(tarball)).toThrow(message);
});

test('a bomb is stopped before it is inflated', () => {
  let inflated = 0;
  const charge = (bytes: number) => {
    if ((inflated += bytes) > 1_000) throw new PackageError('too-large', 'a bomb');
  };
  expect(() => unpackTarball('a', packed(Buffer.alloc(2 ** 26)), charge)).toThrow(/^a bomb$/);
  expect(inflated).toBeLessThan(2 ** 25);
});
