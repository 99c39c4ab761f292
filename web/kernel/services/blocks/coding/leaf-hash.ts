// The content hash of segments and slices. It has leaves of 256 KiB, which the browser can hash in
// parallel.
import { concatBytes, hexOf } from '../../../../lib/bytes/bytes.ts';
import { totalLength, fixedChunksOf, type BufferList } from '../../../../lib/bytes/buffer-list.ts';
import { leafBytes } from '../../../../protocol/limits.ts';
import type { Digest } from '../../../../platform/ports.ts';

/** 'lull leaves 1' in UTF-8. It separates root hashes from leaf hashes. */
const rootTag = Uint8Array.of(108, 117, 108, 108, 32, 108, 101, 97, 118, 101, 115, 32, 49);
/**
 * Scratch space for leaves that span several chunks. Sharing it is safe because the digest copies
 * each leaf before the next is assembled.
 */
const scratch = new Uint8Array(leafBytes);

/**
 * The SHA-256 of the bytes if they fit one leaf; else the SHA-256 of the tag followed by the
 * SHA-256 of each leaf. @returns 64 hex digits
 */
export async function leafHash(digest: Digest, bytes: Uint8Array | BufferList): Promise<string> {
  const chunks = bytes instanceof Uint8Array ? [bytes] : bytes;
  const leaves: Promise<Uint8Array>[] = [];
  for (const leaf of fixedChunksOf(chunks, leafBytes, scratch)) leaves.push(digest.sha256(leaf));
  if (leaves.length === 0) return hexOf(await digest.sha256(new Uint8Array(0)));
  if (totalLength(chunks) <= leafBytes) return hexOf(await leaves[0]!);
  return hexOf(await digest.sha256(concatBytes([rootTag, ...(await Promise.all(leaves))])));
}
