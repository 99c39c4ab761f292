import fc from 'fast-check';
import { expect, test } from 'vitest';
import { bytesOfHex, hexOf } from '../bytes/bytes.ts';
import { networkTitleOf } from './invite-link.ts';
import { parseTeam, teamFragment, teamMarkOf } from './team-link-and-mark.ts';

const key = 'ab'.repeat(32);

test('a team link round-trips with any name and network', () => {
  fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 32, maxLength: 32 }),
      fc.string({ unit: 'grapheme', maxLength: 80 }),
      fc.constantFrom('public', 'cd'.repeat(32)),
      (bytes, text, network) => {
        const team = { key: hexOf(bytes), name: networkTitleOf(text), network };
        expect(parseTeam(teamFragment(team))).toEqual(team);
      },
    ),
  );
});

test.each(['%j is not a team link', '#', '#main', `#join=${key}`, '#teams'])(
  '%j leads to no team',
  (fragment) => {
    expect(parseTeam(fragment)).toBeUndefined();
  },
);

test.each([
  '#team=',
  `#team=${key}`,
  `#team=${key.slice(1)}&in=public`,
  `#team=${key}&in=publi`,
  `#team=${key}&in=${key}0`,
])('%s is a damaged team link', (fragment) => {
  expect(parseTeam(fragment)).toBe('damaged');
});

test('tolerates trailing punctuation and a broken name', () => {
  expect(parseTeam(`#team=${key.toUpperCase()}&in=public.`)).toEqual({
    key,
    network: 'public',
    name: '',
  });
  expect(parseTeam(`#team=${key}&in=public&name=%E0%A4`)).toEqual({
    key,
    network: 'public',
    name: '',
  });
});

test('a mark is deterministic, and differs for each member and each team', () => {
  const [ann, bob] = ['01'.repeat(32), '02'.repeat(32)];
  const mark = teamMarkOf(bytesOfHex(key), ann);
  expect(mark).toMatch(/^[0-9a-f]{32}$/);
  expect(teamMarkOf(bytesOfHex(key), ann)).toBe(mark);
  expect(teamMarkOf(bytesOfHex(key), bob)).not.toBe(mark);
  expect(teamMarkOf(bytesOfHex('ac'.repeat(32)), ann)).not.toBe(mark);
});
