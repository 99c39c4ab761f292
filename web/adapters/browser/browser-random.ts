// The Random port on `crypto.getRandomValues`. Jitter uses it too, so that no weak source can be
// mistaken for a strong one.
import type { Random } from '../../platform/ports.ts';

/** The limit of one getRandomValues call. */
const bytesPerCallMax = 65_536;

export function browserRandom(): Random {
  const pool = new Uint32Array(256);
  let used = pool.length;
  return {
    bytes: (length) => {
      const bytes = new Uint8Array(length);
      for (let at = 0; at < length; at += bytesPerCallMax)
        crypto.getRandomValues(bytes.subarray(at, at + bytesPerCallMax));
      return bytes;
    },
    fraction: () => {
      if (used === pool.length) {
        crypto.getRandomValues(pool);
        used = 0;
      }
      return pool[used++]! / 2 ** 32;
    },
  };
}
