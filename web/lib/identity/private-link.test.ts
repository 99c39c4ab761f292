import { expect, test } from 'vitest';
import { hexOf } from '../bytes/bytes.ts';
import { inviteLink, markedLike, markedLink, parseLink } from './private-link.ts';
import { createRotatableKey } from './rotatable-key.ts';

const lab = { key: 'ab'.repeat(32), name: '' };
const other = { key: 'cd'.repeat(32), name: '' };
const link = inviteLink('https://lull.test/', lab);

test('a link leads to its network, and so does one that was sent without a mark', () => {
  expect(link).toBe(`https://lull.test/?private=00753f89#join=${lab.key}`);
  expect(parseLink(link)).toEqual(lab);
  expect(parseLink(`https://lull.test/#join=${lab.key}`)).toEqual(lab);
  expect(parseLink('https://lull.test/jobs/new?sample=private#main')).toBeUndefined();
});

test('a link that is cut off anywhere after the start of its mark is damaged', () => {
  for (let end = link.indexOf('='); end < link.length; end++)
    expect(parseLink(link.slice(0, end))).toBe('damaged');
});

test('a link with any one digit of its key changed is damaged', () => {
  for (let at = link.length - lab.key.length; at < link.length; at++)
    expect(parseLink(`${link.slice(0, at)}0${link.slice(at + 1)}`)).toBe('damaged');
});

test.each(['#j', '#join', `#JOIN=${lab.key}`, `%23join=${lab.key}`, `#join:${lab.key}`])(
  'a link without a mark that ends in %s is damaged',
  (end) => expect(parseLink(`https://lull.test/${end}`)).toBe('damaged'),
);

test('a link without a key opens only for those who have that key', () => {
  const page = markedLink('https://lull.test/apps/1#credential=2', lab.key);
  expect(page).toMatch(/apps\/1\?private=\w{8}#credential=2$/);
  expect(parseLink(page, [other, lab])).toBe(lab);
  expect(parseLink(page, [other])).toBe('damaged');
});

test('a mark is copied or removed without changing the rest of a link', () => {
  const marked = markedLike('/apps/new?from=sql#main', link);
  expect(marked).toMatch(/^\/apps\/new\?from=sql&private=\w{8}#main$/);
  expect(markedLink(marked, null)).toBe('/apps/new?from=sql#main');
});

test("a private site's link has no mark", () => {
  const key = hexOf(createRotatableKey((count) => new Uint8Array(count)));
  expect(inviteLink('https://lull.test/', { key, name: '' })).toBe(
    `https://lull.test/#join=${key}`,
  );
});
