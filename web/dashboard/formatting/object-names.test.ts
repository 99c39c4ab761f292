import { describe, expect, it } from 'vitest';
import {
  previewKind,
  findObjectId,
  objectFileName,
  objectDisplayName,
  splitName,
} from './object-names.ts';

const id = 'ab12'.repeat(16);

describe('a reference in pasted text', () => {
  it.each([
    id,
    ` ${id}\n`,
    id.toUpperCase(),
    `https://lull.example/data/${id}`,
    `See https://lull.example/data/${id}?x=1, it is good.`,
    `${id} ${id}`,
  ])('is found in "%s"', (text) => expect(findObjectId(text)).toBe(id));

  it.each(['', 'hello', id.slice(1), `${id}0`, `${id} or ${'cd34'.repeat(16)}`])(
    'is not found in "%s"',
    (text) => expect(findObjectId(text)).toBeNull(),
  );
});

describe('an untrusted name', () => {
  it('cannot hide its extension or break the line', () => {
    expect(objectDisplayName('photo\u202egpj.exe', id)).toBe('photogpj.exe');
    expect(objectFileName('a\nb\u0000.txt', id)).toBe('ab.txt');
  });

  it('cannot escape the folder or create a hidden file', () => {
    expect(objectFileName('../../etc/passwd', id)).toBe('_.._etc_passwd');
    expect(objectFileName('.bashrc', id)).toBe('bashrc');
  });

  it('falls back to the id if empty', () => {
    expect(objectDisplayName(' ', id)).toBe('object ab12ab12');
    expect(objectFileName('', id)).toBe('lull-ab12ab12ab12');
  });
});

describe('previews', () => {
  it.each([
    ['image/png', 1000, 'image'],
    ['image/png', 90_000_000, null],
    ['text/plain', 1000, 'text'],
    ['text/html', 1000, 'text'],
    ['text/plain', 90_000_000, null],
    ['application/json', 10, 'text'],
    ['application/pdf', 10, null],
    ['', 10, null],
  ] as const)('%s of %d bytes: %s', (type, size, kind) =>
    expect(previewKind(type, size)).toBe(kind),
  );
});

it('keeps the end of a long name apart, so that it is not cut off', () =>
  expect(['a.txt', 'measurements of the tide, part 2.tar.gz'].map(splitName)).toEqual([
    ['', 'a.txt'],
    ['measurements of the tide, p', 'art 2.tar.gz'],
  ]));
