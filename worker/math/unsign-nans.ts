// An invalid operation gives a NaN with a sign on x86, and without one on ARM. Firefox drops the
// sign of some, and Chromium keeps it. So results lose it before they are compared.
import { viewOf, visitNumbers } from '../../web/protocol/verification/visit-numbers.ts';

/** The high word of that NaN, by the size of a float. Any other NaN may carry data, and stays. */
const signedNaN = { 4: 0xffc00000, 8: 0xfff80000 } as const;

/** Changes an encoded value in place. */
export function unsignNaNs(bytes: Uint8Array): void {
  if (!bytes.includes(0xff)) return;
  const view = viewOf(bytes);
  const unsign = (size: 4 | 8, at: number, isLittleEndian: boolean) => {
    const [high, low] = isLittleEndian && size === 8 ? [at + 4, at] : [at, at + 4];
    if (
      view.getUint32(high, isLittleEndian) === signedNaN[size] &&
      (size === 4 || view.getUint32(low) === 0)
    )
      view.setUint32(high, signedNaN[size] & 0x7fffffff, isLittleEndian);
  };
  visitNumbers(bytes, {
    number(x, from, end) {
      if (x !== x) unsign(end - from === 9 ? 8 : 4, from + 1, false);
    },
    floats(size, from, end) {
      for (let at = from; at + size <= end; at += size)
        if (bytes[at + size - 1] === 0xff) unsign(size, at, true);
    },
    other() {},
  });
}
