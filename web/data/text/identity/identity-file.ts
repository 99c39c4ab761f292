// Reads and writes identity files. A page saves readable JSON with the 24-word phrase, and a
// terminal the secret as 64 hex digits. Each reads both.
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import { isHex64 } from '../../../lib/ids.ts';
import { nameOf } from '../../../lib/identity/generated-names.ts';
import { phraseOf, parsePhrase, type PhraseParseResult } from './recovery-phrase.ts';

export const identityFileBytesMax = 16 * 1024;
const kind = 'lull identity';

export interface IdentityFile {
  readonly seed: Uint8Array;
  /**
   * The public key that the file claims, as 64 hex digits. The caller checks it against the seed.
   */
  readonly identity?: string;
}

export function identityFileOf(
  seed: Uint8Array,
  identity: string,
): { readonly name: string; readonly text: string } {
  const file = {
    file: kind,
    version: 1,
    name: nameOf(identity),
    identity,
    note: 'Keep this file secret: anyone who has it can act as you on Lull. Bring it in on the Settings page of another browser, or pass it to --identity.',
    phrase: phraseOf(seed).join(' '),
  };
  return {
    name: `lull-${nameOf(identity).replaceAll(/[^a-z]+/g, '-')}.json`,
    text: `${JSON.stringify(file, null, 2)}\n`,
  };
}

export function readIdentityFile(
  text: string,
): (PhraseParseResult & { readonly ok: false }) | ({ readonly ok: true } & IdentityFile) {
  const invalid = (message: string) => ({ ok: false as const, message });
  if (text.length > identityFileBytesMax)
    return invalid('This file is too large to be a saved identity.');
  if (isHex64(text.trim())) return { ok: true, seed: bytesOfHex(text.trim()) };
  let file: unknown;
  try {
    file = JSON.parse(text);
  } catch {
    return invalid('This is not a Lull identity file.');
  }
  if (typeof file !== 'object' || file === null || !('file' in file) || file.file !== kind)
    return invalid('This is not a Lull identity file.');
  if (!('version' in file) || file.version !== 1)
    return invalid('A newer version of Lull saved this file. Reload the page, or update Lull.');
  const { phrase, identity } = file as { phrase?: unknown; identity?: unknown };
  if (typeof phrase !== 'string' || typeof identity !== 'string')
    return invalid('Part of this file is missing.');
  const read = parsePhrase(phrase);
  return read.ok
    ? { ...read, identity }
    : invalid(`The phrase in this file is damaged. ${read.message}`);
}
