// Packs a list of values into pages of items.
import { pack } from '../../web/lib/bytes/packed-list.ts';
import { joinedBytesOf } from '../../web/protocol/jobs/item-pieces.ts';
import { describeOversize } from '../../web/protocol/jobs/item-size.ts';
import { encodeWithFiles } from '../../web/lib/encoding/value-codec.ts';

export type PackedPage =
  | { readonly ok: true; readonly page: Uint8Array<ArrayBuffer>; readonly items: number }
  /** `index` counts from the first value given. */
  | { readonly ok: false; readonly index: number; readonly message: string };

/**
 * Packs values into one page of at most `bytesMax` bytes: as many as fit, but at least one. A value
 * larger than `itemBytesMax` is refused.
 */
export async function packPage(
  values: readonly unknown[],
  bytesMax: number,
  itemBytesMax: number,
): Promise<PackedPage> {
  const parts: Uint8Array[] = [];
  let size = 4;
  for (const [index, value] of values.entries()) {
    let bytes: Uint8Array;
    try {
      bytes = await encodeWithFiles(value, itemBytesMax);
    } catch (error) {
      return {
        ok: false,
        index,
        message: `cannot be sent: ${error instanceof Error ? error.message : String(error)}`,
      };
    }
    const joinedBytes = joinedBytesOf(bytes);
    if (joinedBytes > itemBytesMax)
      return {
        ok: false,
        index,
        message: `has ${describeOversize(joinedBytes, itemBytesMax)}`,
      };
    if (parts.length > 0 && size + 4 + bytes.length > bytesMax) break;
    parts.push(bytes);
    size += 4 + bytes.length;
    if (size >= bytesMax) break;
  }
  return { ok: true, page: pack(parts), items: parts.length };
}
