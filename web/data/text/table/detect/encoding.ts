// Guesses the code page of text that is neither UTF-8 nor UTF-16. Files do not declare it, so each
// guess has sample words for the user to recognise.

export interface EncodingGuess {
  readonly encoding: string;
  /** Sample words from the text, decoded with this encoding. */
  readonly words: string;
}

const codePages = [
  'windows-1252',
  'macintosh',
  'windows-1250',
  'windows-1251',
  'gb18030',
  'shift_jis',
  'euc-kr',
];
const searchedBytes = 1024 * 1024;
const wordsMax = 6;

/**
 * Returns the distinct guesses, the likeliest first. Returns none for ASCII, and for mostly valid
 * UTF-8, which no code page would decode correctly.
 */
export function guessEncodings(bytes: Uint8Array): EncodingGuess[] {
  const head = bytes.subarray(0, searchedBytes);
  const asUtf8 = new TextDecoder().decode(head);
  const broken = asUtf8.split('\uFFFD').length - 1;
  if ((asUtf8.match(/[^\0-\x7f\uFFFD]/gu)?.length ?? 0) > broken) return [];
  const words = wordsWithNewBytes(head);
  if (words.length === 0) return [];
  const guesses = new Map<string, EncodingGuess>();
  for (const encoding of codePages) {
    const decoder = new TextDecoder(encoding);
    // Unless it streams, Node's decoder takes windows-1252 for Latin-1, which has no € and no ’.
    const decode = (word: Uint8Array) => decoder.decode(word, { stream: true }) + decoder.decode();
    const read = words.map(decode).join(', ');
    if (!/[\uFFFD\x80-\x9f]/.test(read) && !guesses.has(read))
      guesses.set(read, { encoding, words: read });
  }
  return [...guesses.values()].toSorted((a, b) => oddness(a) - oddness(b));
}

/** Counts the characters that are unlikely in words: neither letters, punctuation nor a price's €. */
const oddness = ({ words }: EncodingGuess) =>
  words.match(/[^\p{L}\p{M}\p{P}\s€]|€\p{L}/gu)?.length ?? 0;

/** Words that show what the code pages disagree about. */
function wordsWithNewBytes(bytes: Uint8Array): Uint8Array[] {
  const seen = new Set<number>();
  const words: Uint8Array[] = [];
  const isInWord = (byte: number | undefined) =>
    byte !== undefined && (byte >= 0x80 || /[a-z]/i.test(String.fromCharCode(byte)));
  for (let at = 0; at < bytes.length && words.length < wordsMax; at++) {
    if (bytes[at]! < 0x80 || seen.has(bytes[at]!)) continue;
    let first = at;
    while (isInWord(bytes[first - 1])) first--;
    while (isInWord(bytes[at])) seen.add(bytes[at++]!);
    words.push(bytes.subarray(first, at));
  }
  return words;
}
