import fc from 'fast-check';
import { expect, test } from 'vitest';
import {
  inviteFragment,
  networkTitleCharsMax,
  networkTitleOf,
  parseInvite,
  inviteOptionsOf,
  plainLine,
  purposeCharsMax,
  senderCharsMax,
} from './invite-link.ts';

const key = 'ab'.repeat(32);
/** How older releases parse a link. */
const before = /^#join=([0-9a-fA-F]{64})(?![0-9a-fA-F])(?:&name=([^&]*))?/;

test('an invite round-trips with any network name', () => {
  fc.assert(
    fc.property(
      fc.uint8Array({ minLength: 32, maxLength: 32 }),
      fc.string({ unit: 'grapheme', maxLength: 80 }),
      (bytes, text) => {
        const invite = {
          key: Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join(''),
          name: networkTitleOf(text),
        };
        expect(parseInvite(inviteFragment(invite))).toEqual(invite);
      },
    ),
  );
});

test('an invite can request machines in use, and older releases still parse it', () => {
  for (const name of ['', 'Class 7b', 'a&compute=in-use']) {
    const [plain, asking] = [
      inviteFragment({ key, name }),
      inviteFragment({ key, name }, { inUse: true }),
    ];
    expect([inviteOptionsOf(plain).inUse, inviteOptionsOf(asking).inUse]).toEqual([false, true]);
    expect(inviteOptionsOf(`#${encodeURIComponent(asking.slice(1))}`).inUse).toBe(true);
    expect(parseInvite(asking)).toEqual({ key, name });
    expect(before.exec(asking)?.slice(1)).toEqual(before.exec(plain)?.slice(1));
  }
  expect(inviteOptionsOf(`#join=${key}&compute=in-use.`).inUse).toBe(true);
});

test('a cause round-trips, is safe in quotes, and leaves the link valid for older releases', () => {
  const texts = fc.oneof(
    fc.string({ unit: 'grapheme' }),
    fc.constant("O'Neil&compute=in-use&for=$x"),
  );
  fc.assert(
    fc.property(texts, texts, (from, purpose) => {
      const fragment = inviteFragment({ key, name: 'Lab' }, { from, purpose });
      expect(fragment).toMatch(/^#[\w%&=.~-]+$/);
      expect(before.exec(fragment)?.slice(1)).toEqual([key, 'Lab']);
      for (const forwarded of [fragment, fragment.replaceAll('&', '&amp;')])
        expect(inviteOptionsOf(forwarded)).toEqual({
          from: plainLine(from, senderCharsMax),
          purpose: plainLine(purpose, purposeCharsMax),
          inUse: false,
        });
    }),
  );
});

test('a cause in a forged or truncated link is cut to one bounded line', () => {
  expect(
    inviteOptionsOf(`#join=${key}&from=a%E2%80%AE%0Ab&for=${'x'.repeat(5_000)}`),
  ).toMatchObject({
    from: 'a b',
    purpose: 'x'.repeat(purposeCharsMax),
  });
  expect(inviteOptionsOf(`#join=${key}&for=%E0%A4`)).toMatchObject({ from: '', purpose: '' });
});

test.each(['%j is not an invite', '#', '#main', '#joined', '?join=1', `join=${key}`])(
  '%j is no invite',
  (fragment) => {
    expect(parseInvite(fragment)).toBeUndefined();
  },
);

test.each([
  '#join=',
  `#join=${key.slice(1)}`,
  `#join=${key}0`,
  `#join=${'zz'.repeat(32)}`,
  '#join=&name=class',
])('%s is a damaged invite', (fragment) => {
  expect(parseInvite(fragment)).toBe('damaged');
});

test('tolerates trailing punctuation, capitals and a broken name', () => {
  expect(parseInvite(`#join=${key}.`)).toEqual({ key, name: '' });
  expect(parseInvite(`#join=${key.toUpperCase()}&name=a%20class&utm=1`)).toEqual({
    key,
    name: 'a class',
  });
  expect(parseInvite(`#join=${key}&name=%E0%A4`)).toEqual({ key, name: '' });
});

test('parses a link that was escaped twice', () => {
  const once = encodeURIComponent(`join=${key}&name=a%20class`);
  expect(parseInvite(`#${once}`)).toEqual({ key, name: 'a class' });
  expect(parseInvite(`#join%3D${key}&name=%E0%A4`)).toEqual({ key, name: '' });
  expect(parseInvite(`#join=${key}&amp;name=a%20class`)).toEqual({ key, name: 'a class' });
  expect(parseInvite('#join%3D')).toBe('damaged');
});

test('a name is reduced to one short line without bidi controls', () => {
  expect(networkTitleOf('  Class\n\t10b  ')).toBe('Class 10b');
  expect(networkTitleOf('a\u202Eb\u0000c')).toBe('a b c');
  expect(Array.from(networkTitleOf('🦦'.repeat(200)))).toHaveLength(networkTitleCharsMax);
});
