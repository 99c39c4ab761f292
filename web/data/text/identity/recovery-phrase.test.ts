import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { bytesOfHex, hexOf } from '../../../lib/bytes/bytes.ts';
import { identityFileBytesMax, identityFileOf, readIdentityFile } from './identity-file.ts';
import { phraseOf, phraseWordCount, parsePhrase } from './recovery-phrase.ts';

const seeds = fc.uint8Array({ minLength: 32, maxLength: 32 });
const messageOf = (text: string) => {
  const read = parsePhrase(text);
  return read.ok ? 'read' : read.message;
};

/** The vectors of BIP39 for 256 bits. */
const vectors = [
  ['00'.repeat(32), `${'abandon '.repeat(23)}art`],
  [
    '7f'.repeat(32),
    `${'legal winner thank year wave sausage worth useful '.repeat(2)}legal winner thank year wave sausage worth title`,
  ],
  ['ff'.repeat(32), `${'zoo '.repeat(23)}vote`],
  [
    '68a79eaca2324873eacc50cb9c6eca8cc68ea5d936f98787c60c7ebc74e6ce7c',
    'hamster diagram private dutch cause delay private meat slide toddler razor book happy fancy gospel tennis maple dilemma loan word shrug inflict delay length',
  ],
] as const;

describe('a phrase', () => {
  test.each(vectors)('for the secret %s matches the BIP39 vector', (seed, phrase) => {
    expect(phraseOf(bytesOfHex(seed)).join(' ')).toBe(phrase);
    expect(parsePhrase(phrase)).toEqual({ ok: true, seed: bytesOfHex(seed) });
  });

  test('is parsed as people paste it: numbered, in capitals, with commas, over lines', () => {
    fc.assert(
      fc.property(
        seeds,
        fc.constantFrom(' ', '\n', ', ', '\t', ' ;\r\n'),
        fc.boolean(),
        fc.boolean(),
        (seed, between, numbered, capitals) => {
          const words = phraseOf(seed).map(
            (word, i) => (numbered ? `${i + 1}. ` : '') + (capitals ? word.toUpperCase() : word),
          );
          expect(parsePhrase(`  ${words.join(between)}\n`)).toEqual({ ok: true, seed });
        },
      ),
    );
  });

  test.each([
    ['', 'Type or paste the 24 words.'],
    ['zoo', 'A phrase has 24 words, but this one has 1.'],
    ['zoo zoo', 'A phrase has 24 words, but this one has 2.'],
    [`${'zoo '.repeat(6)}zooo`, 'Word 7, “zooo”, is not in the list. Is it “zoo”?'],
    ['abandonned', 'Word 1, “abandonned”, is not in the list. Is it “abandon”?'],
    ['zoo bttle', 'Word 2, “bttle”, is not in the list. Is it “battle”?'],
    ['zoo qqqqqq', 'Word 2, “qqqqqq”, is not in the list.'],
    ['zoo <b>', 'Word 2, “<b>”, is not in the list.'],
    ['x'.repeat(3_000), 'This text is much longer than a phrase of 24 words.'],
  ])('%j: %s', (text, message) => {
    expect(messageOf(text)).toBe(message);
  });

  test('with two words in the wrong order is refused: 255 of 256 are', () => {
    const swapped = Array.from({ length: 200 }, (_, n) => {
      const words = [
        ...phraseOf(Uint8Array.from({ length: 32 }, (_byte, i) => (i * 37 + n * 101) & 255)),
      ];
      [words[3], words[9]] = [words[9]!, words[3]!];
      return messageOf(words.join(' '));
    });
    const refused = swapped.filter((message) =>
      message.includes('one word is wrong, or two are in the wrong order'),
    );
    expect(refused.length).toBeGreaterThan(190);
    expect(phraseWordCount).toBe(24);
  });
});

describe('a file', () => {
  test('holds the secret and the identity, under a portable file name', () => {
    fc.assert(
      fc.property(seeds, seeds, (seed, key) => {
        const identity = hexOf(key);
        const { name, text } = identityFileOf(seed, identity);
        expect(name).toMatch(/^lull-[a-z]+-[a-z]+\.json$/);
        expect(readIdentityFile(text)).toEqual({ ok: true, seed, identity });
      }),
    );
  });

  const good = identityFileOf(new Uint8Array(32), 'ab'.repeat(32)).text;
  test.each([
    ['a picture', '\u0089PNG', 'This is not a Lull identity file.'],
    ['other JSON', '{"results":[]}', 'This is not a Lull identity file.'],
    ['null', 'null', 'This is not a Lull identity file.'],
    [
      'a later one',
      good.replace('"version": 1', '"version": 2'),
      'A newer version of Lull saved this file. Reload the page, or update Lull.',
    ],
    ['half of one', good.replace('"identity"', '"identiti"'), 'Part of this file is missing.'],
    [
      'a damaged one',
      good.replace('abandon', 'abandoned'),
      'The phrase in this file is damaged. Word 1, “abandoned”, is not in the list. Is it “abandon”?',
    ],
    [
      'a large one',
      ' '.repeat(identityFileBytesMax + 1),
      'This file is too large to be a saved identity.',
    ],
  ])('that is %s is rejected with a message', (_, text, message) => {
    expect(readIdentityFile(text)).toEqual({ ok: false, message });
  });
});

test("a terminal's file holds the bare secret", () => {
  const seed = new Uint8Array(32).fill(7);
  expect(readIdentityFile(`${'07'.repeat(32)}\n`)).toEqual({ ok: true, seed });
});
