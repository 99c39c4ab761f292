// Hashes in the form of Subresource Integrity, such as `sha512-…`, which npm uses.
import { bytesOfHex } from '../../lib/bytes/bytes.ts';

const base64Of = (digest: Uint8Array): string => btoa(String.fromCharCode(...digest));

export async function integrityOf(
  bytes: Uint8Array<ArrayBuffer>,
  algorithm = 'sha512',
): Promise<string> {
  const digest = await crypto.subtle.digest(algorithm.replace('sha', 'SHA-'), bytes);
  return `${algorithm}-${base64Of(new Uint8Array(digest))}`;
}

export const integrityFromHex = (algorithm: string, digest: string): string =>
  `${algorithm}-${base64Of(bytesOfHex(digest))}`;

export const algorithmOf = (integrity: string): string => integrity.split('-', 1)[0]!;
