// An identity's secret as 24 words (BIP39, English list): 32 bytes and an 8-bit checksum. Errors
// name the offending word, because users copy phrases from paper.
import { entropyToMnemonic, mnemonicToEntropy } from '@scure/bip39';
import { wordlist } from '@scure/bip39/wordlists/english.js';

export const phraseWordCount = 24;
/** A phrase has about 150 characters; much longer input is rejected without parsing. */
const phraseCharsMax = 2_000;

export type PhraseParseResult =
  | { readonly ok: true; readonly seed: Uint8Array }
  | { readonly ok: false; readonly message: string };
const invalid = (message: string): PhraseParseResult => ({ ok: false, message });

/** @param seed 32 bytes */
export const phraseOf = (seed: Uint8Array): readonly string[] =>
  entropyToMnemonic(seed, wordlist).split(' ');

/** Accepts words as people paste them: numbered, with commas, in capitals, over several lines. */
export function parsePhrase(text: string): PhraseParseResult {
  if (text.length > phraseCharsMax)
    return invalid(`This text is much longer than a phrase of ${phraseWordCount} words.`);
  const words = text
    .normalize('NFKD')
    .toLowerCase()
    .split(/[\s,;]+/)
    .map((word) => word.replaceAll(/^\d+[.):]?|["'“”.]+/g, ''))
    .filter((word) => word !== '');
  if (words.length === 0) return invalid(`Type or paste the ${phraseWordCount} words.`);
  const at = words.findIndex((word) => !validWords.has(word));
  if (at >= 0) {
    const likely = closestWord(words[at]!);
    return invalid(
      `Word ${at + 1}, “${words[at]!.slice(0, 20)}”, is not in the list.${likely === undefined ? '' : ` Is it “${likely}”?`}`,
    );
  }
  if (words.length !== phraseWordCount)
    return invalid(`A phrase has ${phraseWordCount} words, but this one has ${words.length}.`);
  try {
    return { ok: true, seed: mnemonicToEntropy(words.join(' '), wordlist) };
  } catch {
    return invalid(
      'All words are in the list, but the phrase is invalid: one word is wrong, or two are in the wrong order.',
    );
  }
}

const validWords = new Set(wordlist);
/** The first four letters identify a word of the list. */
const uniquePrefixLength = 4;

/** The word that was probably meant; undefined if none is close. */
function closestWord(word: string): string | undefined {
  const sameHead =
    word.length >= uniquePrefixLength
      ? wordlist.find((each) => each.startsWith(word.slice(0, uniquePrefixLength)))
      : undefined;
  return sameHead ?? wordlist.find((each) => oneEditApart(each, word));
}

/** One letter inserted, deleted or replaced. */
function oneEditApart(a: string, b: string): boolean {
  if (Math.abs(a.length - b.length) > 1) return false;
  let same = 0;
  while (same < a.length && a[same] === b[same]) same++;
  return (
    a.slice(same + 1) === b.slice(same + 1) ||
    a.slice(same + 1) === b.slice(same) ||
    a.slice(same) === b.slice(same + 1)
  );
}
