// Counts the lines of a text chunk by chunk, and checks whether donors would split and decode it as
// intended.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { LineCount, LineScanState } from '../../web/lib/encoding/line-count.ts';

const lineFeed = 0x0a;
const carriageReturn = 0x0d;

export function countLines(bytes: Uint8Array, before: LineScanState): LineCount {
  let begun = 0;
  let { atLineStart } = before;
  for (let at = 0; at < bytes.length;) {
    if (atLineStart) begun++;
    const next = bytes.indexOf(lineFeed, at);
    atLineStart = next >= 0;
    at = next < 0 ? bytes.length : next + 1;
  }
  const joined = before.unfinished.length === 0 ? bytes : concatBytes([before.unfinished, bytes]);
  const end = joined.length - unfinishedBytes(joined);
  return {
    begun,
    atLineStart,
    afterReturn: bytes.at(-1) === carriageReturn,
    unfinished: joined.slice(end),
    plain:
      !bytes.includes(0) &&
      !hasLoneReturn(bytes, before.afterReturn) &&
      isUtf8(joined.subarray(0, end)),
  };
}

function hasLoneReturn(bytes: Uint8Array, afterReturn: boolean): boolean {
  if (afterReturn && bytes[0] !== lineFeed) return true;
  for (let at = bytes.indexOf(carriageReturn); at >= 0; at = bytes.indexOf(carriageReturn, at + 1))
    if (at + 1 < bytes.length && bytes[at + 1] !== lineFeed) return true;
  return false;
}

function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes);
    return true;
  } catch {
    return false;
  }
}

/** How many bytes at the end belong to a character that is not complete yet. */
function unfinishedBytes(bytes: Uint8Array): number {
  for (let back = 1; back <= Math.min(3, bytes.length); back++) {
    const byte = bytes[bytes.length - back]!;
    if (byte < 0x80) return 0;
    if (byte >= 0xc0) return back < (byte >= 0xf0 ? 4 : byte >= 0xe0 ? 3 : 2) ? back : 0;
  }
  return 0;
}
