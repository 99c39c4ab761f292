import { describe, expect, it } from 'vitest';
import {
  formatPersistence,
  identityLossWarning,
  formatForgery,
  formatStoredSummary,
  mediaTypeLabel,
  storageRemedyOf,
  formatRepair,
  uploadSizeError,
  sumByOwner,
} from './storage-messages.ts';

const MiB = 2 ** 20;

describe('the persistence message', () => {
  it.each([
    ['kept', 'own', /^Kept until you remove it\.$/],
    ['not-asked', 'own', /^The browser may clear this when space runs short\.$/],
    ['unknown', 'own', /^The browser may clear this when space runs short\.$/],
    ['refused', 'own', /declined/],
    ['kept', 'none', /keeps nothing/],
    ['kept', 'second', /Another tab/],
  ] as const)('%s, store %s', (durability, store, words) =>
    expect(formatPersistence(durability, store)).toMatch(words),
  );
});

it('warns that a job’s identity may be lost unless storage is persistent', () =>
  expect(
    (['kept', 'refused', 'not-asked', 'unknown'] as const).map(
      (durability) => identityLossWarning(durability) === '',
    ),
  ).toEqual([true, false, false, false]));

it.each([
  ['at the limit', { usedBytes: 127, allowedBytes: 128 }, 'limit'],
  ['when the browser allows less than the limit', { usedBytes: 40, allowedBytes: 40 }, 'disk'],
  ['when the browser allows nothing', { usedBytes: 0, allowedBytes: 0 }, 'disk'],
  ['when the store is not full', { usedBytes: 0, allowedBytes: 128 }, 'none'],
] as const)('chooses the remedy %s', (_, kept, remedy) =>
  expect(storageRemedyOf(kept, 128)).toBe(remedy),
);

it('pluralises the summary of objects stored for others', () => {
  expect(formatStoredSummary(1, false, 1, 5 * MiB)).toBe(
    '1 object of 1 person, 5 MB in this browser',
  );
  expect(formatStoredSummary(200, true, 3, 5 * MiB)).toBe(
    '200 or more objects of 3 people, 5 MB in this browser',
  );
});

describe('repair', () => {
  it('reports active repairs and their rate', () => {
    const words = formatRepair({ running: 2, waiting: 0, doneBytes: 0, bytesPerSecond: 3.1 * MiB });
    expect(words).toMatchObject({ active: true, text: '2 objects being repaired, 3.1 MB/s' });
  });

  it('pluralises the queued count', () => {
    expect(formatRepair({ running: 1, waiting: 1, doneBytes: 0, bytesPerSecond: 0 }).detail).toBe(
      '1 more is queued.',
    );
    expect(formatRepair({ running: 1, waiting: 5, doneBytes: 0, bytesPerSecond: 0 }).detail).toBe(
      '5 more are queued.',
    );
    expect(formatRepair({ running: 0, waiting: 1, doneBytes: 0, bytesPerSecond: 0 }).text).toBe(
      '1 object is queued for repair',
    );
  });

  it('reports that nothing needs repair, and how much was repaired', () => {
    const words = formatRepair({ running: 0, waiting: 0, doneBytes: 12 * MiB, bytesPerSecond: 0 });
    expect(words).toEqual({
      active: false,
      text: 'Nothing needs repair',
      detail: '12 MB repaired by this tab so far.',
    });
  });
});

it('describes a forgery with an abbreviated id and its age', () => {
  expect(formatForgery(`slice ${'ab12'.repeat(16)}`, 12_000)).toBe('slice ab12ab12…, just now');
  expect(formatForgery('the manifest', 190_000)).toBe('the manifest, 3 min ago');
});

describe('a file that is too large', () => {
  it('is refused with a remedy', () => {
    expect(uploadSizeError('holiday.mov', 300 * MiB, 128 * MiB, 4096 * MiB)).toBe(
      'holiday.mov is 300 MB, more than the 128 MB this browser is allowed to use: allow more on the Donate page, or upload a smaller file.',
    );
    expect(uploadSizeError('all.tar', 5000 * MiB, null, 4096 * MiB)).toBe(
      'all.tar is 4.9 GB, but the maximum object size is 4 GB.',
    );
  });

  it('is accepted if it fits, or if the limit is not known yet', () => {
    expect(uploadSizeError('a', 128 * MiB, 128 * MiB, 4096 * MiB)).toBeNull();
    expect(uploadSizeError('a', 128 * MiB, null, 4096 * MiB)).toBeNull();
  });
});

it('totals objects per owner, most bytes first', () => {
  const kept = [
    { by: 'aa', heldHereBytes: 10, online: 3, n: 3 },
    { by: 'bb', heldHereBytes: 90, online: 3, n: 3 },
    { by: 'aa', heldHereBytes: 20, online: 1, n: 3 },
  ];
  expect(sumByOwner(kept)).toEqual([
    { by: 'bb', objects: 1, heldHereBytes: 90, short: 0 },
    { by: 'aa', objects: 2, heldHereBytes: 30, short: 1 },
  ]);
});

it.each([
  ['image/png', 'image'],
  ['text/plain', 'text'],
  ['text/csv', 'table'],
  ['text/javascript', 'code'],
  ['application/json', 'JSON'],
  ['', 'file'],
  ['application/x-strange', 'file'],
])('calls %s a %s', (type, word) => expect(mediaTypeLabel(type)).toBe(word));
