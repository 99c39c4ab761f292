import fc from 'fast-check';
import { expect, test } from 'vitest';
import { packBlockBytes, sharedFilesMax } from '../../web/protocol/limits.ts';
import { packedContext, packOf } from '../engines/testing/packed-job.ts';
import { PackedFiles } from './packed-files.ts';
import { SharedFiles } from '../sandbox/shared-file-reader.ts';

const textOf = (file: number, length: number) => ''.padEnd(length, `${file} abcdefghi`);
/** Ten files of one block each. */
const blocks = packOf(
  Object.fromEntries(Array.from({ length: 10 }, (_, i) => [`d/${i}`, textOf(i, packBlockBytes)])),
);

test('a range of a packed file has its own bytes, and none of its neighbours', async () => {
  const size = fc.oneof(fc.nat(3), fc.constant(packBlockBytes), fc.nat(3 * packBlockBytes));
  await fc.assert(
    fc.asyncProperty(fc.array(size, { maxLength: 5 }), size, size, async (sizes, from, end) => {
      const files = Object.fromEntries(sizes.map((bytes, i) => [`d/${i}`, textOf(i, bytes)]));
      const { shared, read, packed } = await packedContext(packOf(files));
      const reader = new SharedFiles(shared, read, undefined, packed);
      for (const [path, text] of Object.entries(files)) {
        const range = new TextDecoder().decode(await reader.read(path, from, end));
        expect([range, await reader.text(path)]).toEqual([text.slice(from, end), text]);
      }
    }),
  );
});

test('only the blocks that are read are fetched, each once', async () => {
  const { packed, fetched } = await packedContext(blocks);
  await Promise.all(['d/7', 'd/2', 'd/7'].map((path) => packed.read(packed.find(path)!)));
  expect(fetched).toEqual([7 * packBlockBytes, 2 * packBlockBytes]);
  expect(['d', 'd/7/x', 'pack', 7].filter((path) => packed.find(path))).toEqual([]);
});

test('a restart reads ahead in proportion to the time that was lost', async () => {
  const { packed, fetched } = await packedContext(blocks);
  await packed.fetchForRestart([packed.find('d/9')!], 1);
  await packed.fetchForRestart([packed.find('d/7')!], 120);
  expect(fetched.map((offset) => offset / packBlockBytes)).toEqual([9, 7, 8, 0]);
});

const emptyFiles = (count: number, suffix: string) =>
  JSON.stringify([[['a', 4], ...Array.from({ length: count }, (_, i) => [`${i}${suffix}`, 0])]]);

test.each([
  ['a path that leaves the folder', '[[["../a", 4]]]', 'invalid'],
  ['an absolute path', '[[["/lib/a", 4]]]', 'invalid'],
  ['a file beyond its pack', '[[["a", 5]]]', 'invalid'],
  ['a negative size', '[[["a", -4], ["b", 8]]]', 'invalid'],
  ['a fractional size', '[[["a", 0.5], ["b", 3.5]]]', 'invalid'],
  ['a pack that the job lacks', '[[["a", 4]], [["b", 4]]]', 'invalid'],
  ['no list', '{"length": 1}', 'invalid'],
  ['one path twice', '[[["a", 2], ["a", 2]]]', 'conflicts'],
  ['a file as a folder', '[[["a", 2], ["a/b", 2]]]', 'conflicts'],
  ['too many files', emptyFiles(sharedFilesMax, ''), 'invalid'],
  ['too many folders', emptyFiles(2_100, '/x'.repeat(100)), 'at most 200000 folders'],
])('a listing with %s is refused', async (_, listing, message) => {
  const opened = packedContext([
    { role: 'listing', path: 'listing', content: new TextEncoder().encode(listing) },
    { role: 'pack', path: 'pack', content: new Uint8Array(4) },
  ]);
  await expect(opened).rejects.toThrow(message);
});

test('an oversized listing is refused unread', async () => {
  const read = () => Promise.reject(new Error('It was read.'));
  const opened = PackedFiles.open([{ role: 'listing', path: 'listing', bytes: 2 ** 30 }], read);
  await expect(opened).rejects.toThrow('too large');
});
