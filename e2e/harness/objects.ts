// Stores and reads objects through the page's public API.
import type { Page } from 'playwright';
import type { ObjectRef } from '../../web/client/api/types.ts';

export const putText = (page: Page, text: string): Promise<ObjectRef> =>
  page.evaluate((arg) => globalThis.lull.put(arg), text);

/** Its text, or 'not here'. */
export const getText = (page: Page, ref: ObjectRef): Promise<string> =>
  page.evaluate(
    (from) =>
      globalThis.lull.get(from).then(
        (blob) => blob.text(),
        () => 'not here',
      ),
    ref,
  );

/**
 * Pseudo-random bytes that a broken coder cannot reproduce by chance. `putNoise` generates the same
 * in the tab.
 */
export function noise(bytes: number): Buffer {
  const words = new Uint32Array(bytes / 4);
  for (let i = 0, x = 1; i < words.length; i++)
    words[i] = x = (Math.imul(x, 1664525) + 1013904223) >>> 0;
  return Buffer.from(words.buffer);
}

export const putNoise = (page: Page, bytes: number): Promise<ObjectRef> =>
  page.evaluate((size) => {
    const words = new Uint32Array(size / 4);
    for (let i = 0, x = 1; i < words.length; i++)
      words[i] = x = (Math.imul(x, 1664525) + 1013904223) >>> 0;
    return globalThis.lull.put(new Blob([words]), { name: 'noise.bin' });
  }, bytes);

/** The object's SHA-256 as this tab reads it, computed by the tab's WebCrypto. */
export const digestOf = (page: Page, object: string) =>
  page.evaluate(async (id) => {
    const bytes = await (await globalThis.lull.get(id)).arrayBuffer();
    const hash = new Uint8Array(await crypto.subtle.digest('SHA-256', bytes));
    return {
      size: bytes.byteLength,
      sha256: Array.from(hash, (byte) => byte.toString(16).padStart(2, '0')).join(''),
    };
  }, object);
