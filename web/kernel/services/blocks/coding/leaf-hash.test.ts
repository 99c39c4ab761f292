import { createHash } from 'node:crypto';
import fc from 'fast-check';
import { expect, test } from 'vitest';
import { leafBytes } from '../../../../protocol/limits.ts';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { testDigest } from '../../../testing/test-crypto.ts';
import { leafHash } from './leaf-hash.ts';

const random = seededRandom('leaf hash');
const bytes = random.bytes(3 * leafBytes + 1);
const sha256 = (...parts: readonly Uint8Array[]) => {
  const hash = createHash('sha256');
  for (const part of parts) hash.update(part);
  return hash.digest();
};

test('is the SHA-256 of up to one leaf, and otherwise of the tag and the leaf hashes', async () => {
  for (const size of [0, 1, leafBytes]) {
    const short = bytes.subarray(0, size);
    expect(await leafHash(testDigest, short)).toBe(sha256(short).toString('hex'));
  }
  const leaves = [0, 1, 2, 3].map((i) =>
    sha256(bytes.subarray(i * leafBytes, (i + 1) * leafBytes)),
  );
  expect(await leafHash(testDigest, bytes)).toBe(
    sha256(new TextEncoder().encode('lull leaves 1'), ...leaves).toString('hex'),
  );
});

test('does not depend on how the bytes are chunked', async () => {
  for (const size of [leafBytes, leafBytes + 1, bytes.length]) {
    const whole = bytes.subarray(0, size);
    const expected = await leafHash(testDigest, whole);
    await fc.assert(
      fc.asyncProperty(fc.array(fc.nat({ max: size }), { maxLength: 8 }), async (cuts) => {
        const ends = [...cuts, size].toSorted((a, b) => a - b);
        const chunks = ends.map((end, i) => whole.subarray(ends[i - 1] ?? 0, end));
        return (await leafHash(testDigest, chunks)) === expected;
      }),
      { numRuns: 15 },
    );
  }
});

test('changes with a single bit in any chunk', async () => {
  const chunks = [bytes.slice(0, 300_000), bytes.slice(300_000, 300_010), bytes.slice(300_010)];
  const expected = await leafHash(testDigest, chunks);
  for (const chunk of chunks) {
    chunk[chunk.length - 1]! ^= 1;
    expect(await leafHash(testDigest, chunks)).not.toBe(expected);
    chunk[chunk.length - 1]! ^= 1;
  }
});
