import { describe, expect, it } from 'vitest';
import {
  cellsOf,
  formatExpiresIn,
  dataPageHeading,
  healthLevelOf,
  formatOdds,
  formatRisk,
  healthStatusOf,
} from './object-health-status.ts';

const coded = { k: 2, n: 6, held: 6, online: 6 };

describe('cells', () => {
  it('lists online slices first, then offline, then missing', () => {
    expect(cellsOf({ ...coded, held: 5, online: 3 })).toEqual([
      'online',
      'online',
      'online',
      'away',
      'away',
      'missing',
    ]);
  });

  it('shows between 1 and 16 cells', () => {
    expect(cellsOf({ k: 1, n: 1, held: 0, online: 0 })).toEqual(['missing']);
    // Copies beyond the target are shown too.
    expect(cellsOf({ k: 1, n: 2, held: 3, online: 3 })).toEqual(['online', 'online', 'online']);
    expect(cellsOf({ k: 1, n: 900, held: 900, online: 900 })).toHaveLength(16);
  });
});

describe('object health', () => {
  it.each([
    [{ ...coded }, 'whole'],
    [{ ...coded, online: 5 }, 'thin'],
    [{ ...coded, online: 2 }, 'bare'],
    [{ ...coded, online: 1 }, 'unreadable'],
    [{ k: 1, n: 1, held: 1, online: 1 }, 'bare'],
    [{ k: 1, n: 1, held: 2, online: 2 }, 'whole'],
    [{ k: 1, n: 3, held: 3, online: 3 }, 'whole'],
    [{ k: 1, n: 3, held: 3, online: 0 }, 'unreadable'],
  ] as const)('%o is %s', (health, level) => expect(healthLevelOf(health)).toBe(level));

  it.each([
    [coded, 'All 6 slices are online; any 2 restore it.'],
    [
      { k: 1, n: 1, held: 1, online: 1 },
      'Only one copy is stored. More are made as soon as other donors join.',
    ],
    [{ k: 1, n: 3, held: 3, online: 3 }, 'All 3 copies are online; one is enough.'],
    [{ k: 1, n: 2, held: 2, online: 2 }, 'Both copies are online; one is enough.'],
    [{ ...coded, online: 5 }, '5 of 6 slices are online, 1 is offline; any 2 restore it.'],
    [
      { ...coded, held: 4, online: 3 },
      '3 of 6 slices are online, 1 is offline, 2 are missing; any 2 restore it.',
    ],
    [
      { ...coded, held: 2, online: 2 },
      '2 of 6 slices are online, 4 are missing; any 2 restore it. If one more holder leaves, it becomes unreadable.',
    ],
    [
      { ...coded, online: 1 },
      'Only 1 of 6 slices is online, and 2 are needed: it cannot be read until more holders are back online.',
    ],
    [
      { k: 1, n: 3, held: 2, online: 0 },
      'No copy is online: it cannot be read until more holders are back online.',
    ],
  ] as const)('describes %o', (health, message) =>
    expect(healthStatusOf(health, false, false).message).toBe(message),
  );

  it('takes a local copy into account', () => {
    const gone = healthStatusOf({ ...coded, online: 1 }, true, false);
    expect(gone.message).toBe(
      'Only 1 of 6 slices is online, and 2 are needed, but all of it is in this browser.',
    );
    expect(gone).toMatchObject({ tone: 'dusk', level: 'bare', readable: 'here' });
  });

  it('mentions a repair, and gives a short count of online slices', () => {
    const status = healthStatusOf({ ...coded, held: 5, online: 4 }, false, true);
    expect(status.message).toMatch(/ It is being repaired now\.$/);
    expect(status).toMatchObject({ short: '4 of 6', tone: 'dusk', level: 'thin' });
  });
});

describe('the risk', () => {
  it.each([
    [3e-5, '1 in 30\u202f000'],
    [1e-2, '1 in 100'],
    [7e-4, '1 in 1\u202f000'],
    [0.26, '1 in 4'],
    [0.3, '1 in 3'],
    [0.09, '1 in 10'],
    [1e-9, 'under 1 in a million'],
    [0, 'under 1 in a million'],
    [0.7, 'more likely than not'],
    [1, 'certain'],
    [Number.NaN, '–'],
  ])('%d is %s', (probability, expected) => expect(formatOdds(probability)).toBe(expected));
});

it('shows the current state instead of odds when the object is unreadable', () => {
  expect(formatRisk({ readable: 'no' }, 1)).toBe('cannot be read');
  expect(formatRisk({ readable: 'here' }, 1)).toBe('only from here');
  expect(formatRisk({ readable: 'yes' }, 0.26)).toBe('1 in 4');
});

describe('the heading', () => {
  it.each([
    [null, 'Your data'],
    [[], 'You have not uploaded anything yet'],
    [['whole'], 'Your object is safely stored'],
    [['whole', 'whole'], 'Your 2 objects are safely stored'],
    [['bare'], 'Your object needs more donors to store it'],
    [['bare', 'thin'], 'Your 2 objects need more donors to store them'],
    [['bare', 'whole', 'whole'], '1 of your 3 objects needs more donors to store it'],
    [['unreadable', 'bare', 'whole'], '1 of your 3 objects cannot be read right now'],
    [['unreadable'], 'Your object cannot be read right now'],
  ] as const)('of %o is "%s"', (levels, heading) => expect(dataPageHeading(levels)).toBe(heading));
});

it('formats the time to expiry in whole units', () => {
  expect([0, 61_000, 31 * 3_600_000, 13.2 * 86_400_000].map(formatExpiresIn)).toEqual([
    'now',
    'in 2 min',
    'in 31 h',
    'in 13 days',
  ]);
});
