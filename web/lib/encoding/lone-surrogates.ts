// Half of a surrogate pair, as `slice` can leave, is encoded like any other code point (WTF-8).
// MessagePack's library does that only for short texts, and these functions correct its long ones.

const loneSurrogate = /\p{Surrogate}/u;

const sizeOf = (character: string): number =>
  character.length === 2 ? 4 : character < '\u0080' ? 1 : character < '\u0800' ? 2 : 3;

/**
 * Writes the lone surrogates of an encoded text whose bytes stop at `end`. The encoder has written
 * U+FFFD for each, which has three bytes too.
 */
export function writeLoneSurrogates(text: string, bytes: Uint8Array, end: number): void {
  if (!loneSurrogate.test(text)) return;
  let at = end;
  for (const character of text) at -= sizeOf(character);
  for (const character of text) {
    const unit = character.charCodeAt(0);
    if (loneSurrogate.test(character))
      bytes.set([0xed, 0x80 | ((unit >> 6) & 0x3f), 0x80 | (unit & 0x3f)], at);
    at += sizeOf(character);
  }
}

/**
 * Restores the lone surrogates of a decoded text. The decoder has given three U+FFFD for each,
 * unless the text was short.
 */
export function withLoneSurrogates(
  text: string,
  bytes: Uint8Array,
  start: number,
  end: number,
): string {
  if (!text.includes('\uFFFD\uFFFD\uFFFD') || loneSurrogate.test(text)) return text;
  let [at, skipped] = [start, 0];
  const isSurrogate = () => bytes[at] === 0xed && bytes[at + 1]! >= 0xa0;
  const isReplacement = () =>
    bytes[at] === 0xef && bytes[at + 1] === 0xbf && bytes[at + 2] === 0xbd;
  return text.replaceAll('\uFFFD', (replacement) => {
    if (skipped-- > 0) return '';
    while (at < end && !isSurrogate() && !isReplacement()) at++;
    const isLone = at < end && isSurrogate();
    at += 3;
    if (!isLone) return replacement;
    skipped = 2;
    return String.fromCharCode(0xd0_00 | ((bytes[at - 2]! & 0x3f) << 6) | (bytes[at - 1]! & 0x3f));
  });
}
