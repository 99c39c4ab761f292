import fc from 'fast-check';
import { expect, test } from 'vitest';
import { groupBy } from '../../lib/collections/group-by.ts';
import { identityId, peerId } from '../../lib/ids.ts';
import type { Milestone } from '../../protocol/contracts/ledger.ts';
import type { Phase } from '../../protocol/jobs/phases.ts';
import { adviceOf } from './advice.ts';
import type { JobHistory, TimedPart } from './donor-reports.ts';
import { alignedParts } from './intervals.ts';
import { timeAccountOf, totalsOf } from './time-account.ts';
import { sumOf, type TimeTotals } from './time-uses.ts';

const bounds = { start: 0, end: 100_000 };
const tab = (donor: string, load = '0') => peerId(`${donor.repeat(32)}-${load.repeat(16)}`);

/** One item, computed from `start` to `end`. */
const part = (donor: string, item: number, start: number, end: number, more = {}): TimedPart => ({
  by: identityId(donor.repeat(64)),
  actor: tab(donor),
  at: end,
  tookMs: end - start,
  range: [item, item + 1],
  round: 0,
  partial: false,
  ...more,
});

const accountOf = (parts: TimedPart[], more: Partial<JobHistory> = {}) =>
  timeAccountOf({ bounds, parts, milestones: [], isChecked: false, isDecided: true, ...more });
const spent = (...args: Parameters<typeof accountOf>) =>
  Object.fromEntries(Object.entries(accountOf(...args).totals).filter(([, ms]) => ms > 0));

test('a donor is not idle before it came, after it left, or between two visits', () => {
  const parts = [
    part('a', 0, 0, 90_000),
    part('a', 3, 90_000, 100_000),
    part('b', 1, 10_000, 11_000),
    part('b', 2, 50_000, 51_000, { actor: tab('b', '1') }),
  ];
  expect(spent(parts)).toEqual({ computing: 102_000 });
});

test('a core counts from its first work, and waits for the last item', () => {
  const parts = [part('a', 0, 0, 10_000), part('a', 1, 4_000, 5_000)];
  expect(spent(parts)).toEqual({ computing: 11_000, tail: 5_000 });
});

test('a long part goes to the core that is free, and a slight overlap makes no second core', () => {
  const parts = [part('a', 0, 0, 5_300), part('a', 1, 0, 5_000), part('a', 2, 5_000, 20_000)];
  expect(spent(parts)).toMatchObject({ computing: 25_300 });
  expect(spent([parts[0]!, parts[2]!])).toEqual({ computing: 20_000 });
});

test('a running job has no tail yet', () => {
  const parts = [part('a', 0, 0, 10_000), part('b', 1, 0, 1_000)];
  expect(spent(parts, { isDecided: false })).toEqual({ computing: 11_000 });
});

test('a second result is lost work, unless the job is checked or the first one failed', () => {
  const [first, second] = [part('a', 0, 0, 1_000), part('a', 0, 3_000, 4_000)];
  expect(spent([first, second])).toMatchObject({ computing: 1_000, lost: 1_000 });
  expect(spent([first, second], { isChecked: true })).toMatchObject({ computing: 2_000 });
  expect(spent([{ ...first, partial: true }, second])).toEqual({
    computing: 1_000,
    retries: 3_000,
  });
});

test("a retry's transfers are its own cost", () => {
  const phases: Phase[] = [{ kind: 'transfer', start: 0, ms: 2_000 }];
  const parts = [
    part('a', 0, 0, 1_000, { partial: true }),
    part('a', 0, 1_000, 2_000, { phases }),
    part('a', 1, 4_000, 5_000),
  ];
  expect(spent(parts)).toEqual({ computing: 2_000, retries: 3_000 });
});

test('nobody waits for a retry that the submitter asks for later', () => {
  const parts = [part('a', 0, 0, 1_000), part('a', 0, 90_000, 91_000, { round: 7 })];
  const milestones: Milestone[] = [{ kind: 'retried', at: 90_000, round: 7 }];
  expect(spent(parts, { milestones })).toEqual({ computing: 2_000 });
});

test('an interruption counts once, whether or not its donor comes back', () => {
  const milestones: Milestone[] = [
    { kind: 'interrupted', at: 9_000, actor: tab('a'), ranMs: 9_000 },
  ];
  const phases: Phase[] = [{ kind: 'lost', start: -30_000, ms: 9_000 }];
  for (const last of [part('a', 0, 9_000, 30_000, { phases }), part('b', 0, 9_000, 30_000)])
    expect(spent([last], { milestones })).toEqual({ computing: 21_000, lost: 9_000 });
});

test('what a vanished donor has committed of its run is not lost', () => {
  const phases: Phase[] = [{ kind: 'lost', start: -70_000, ms: 40_000, of: tab('a') }];
  const parts = [part('a', 0, 0, 30_000), part('b', 1, 40_000, 70_000, { phases })];
  expect(spent(parts)).toEqual({ computing: 60_000, lost: 10_000 });
});

test('of a vanished run, only what followed its checkpoint is lost', () => {
  const phases: Phase[] = [
    { kind: 'saved', start: -40_000, ms: 10_000, of: tab('a') },
    { kind: 'saved', start: -30_000, ms: 10_000, of: tab('b') },
    { kind: 'lost', start: -38_000, ms: 14_000, of: tab('b', '1') },
  ];
  const { segments } = accountOf([part('c', 0, 40_000, 60_000, { phases })]);
  expect(
    segments.map(({ donor, use, start, end }) => `${donor[0]} ${use} ${start}-${end}`).toSorted(),
  ).toEqual([
    'a computing 12000-22000',
    'b computing 22000-32000',
    'b lost 32000-36000',
    'c computing 40000-60000',
  ]);
});

test('saved work counts once, although both its donor and the successor report it', () => {
  const own: Phase = { kind: 'saved', start: -30_000, ms: 10_000 };
  const parts = [
    part('a', 1, 10_000, 30_000, { phases: [own] }),
    part('b', 0, 20_000, 30_000, { phases: [{ ...own, start: -20_000, of: tab('a') }] }),
  ];
  expect(spent(parts)).toEqual({ computing: 40_000 });
});

test("a check of intervals does not count the checked donor's work again", () => {
  const phases: Phase[] = [{ kind: 'saved', start: -10_000, ms: 9_000, of: tab('a') }];
  const parts = [part('a', 0, 0, 10_000), part('b', 0, 9_000, 10_000, { partial: true, phases })];
  expect(spent(parts, { isChecked: true })).toEqual({ computing: 11_000 });
});

test('whatever donors claim, each core is counted at most once, within the job', () => {
  const time = fc.oneof(fc.nat(100_000), fc.double({ min: 0, max: 1e300, noNaN: true }));
  const donor = fc.constantFrom('a', 'b');
  const phase = fc.record({
    kind: fc.constantFrom('startup', 'suspended', 'lost', 'saved', 'transfer', 'paused'),
    start: fc.oneof(fc.integer({ min: -100_000, max: 100_000 }), fc.maxSafeInteger()),
    ms: fc.oneof(fc.nat(100_000), fc.maxSafeNat()),
    of: fc.option(donor.map(tab), { nil: undefined }),
  });
  const claimed = fc
    .tuple(donor, fc.nat(9), time, time, fc.array(phase, { maxLength: 4 }))
    .map(([by, item, at, tookMs, phases]) => part(by, item, 0, 0, { at, tookMs, phases }));
  fc.assert(
    fc.property(fc.array(claimed), (parts) => {
      const { segments, totals } = accountOf(alignedParts(parts, bounds));
      expect(sumOf(totals)).toBeLessThan(Infinity);
      for (const own of groupBy(segments, (one) => `${one.donor} ${one.core}`).values()) {
        const times = own
          .filter(({ start, end }) => end !== start)
          .toSorted((a, b) => a.start - b.start)
          .flatMap(({ start, end }) => [start, end]);
        const all = [bounds.start, ...times, bounds.end];
        expect(all).toEqual(all.toSorted((a, b) => a - b));
      }
    }),
  );
});

test('advice names only a loss that is large, long and explained', () => {
  const advice = (ms: Partial<TimeTotals>, job = {}) => {
    const totals = { ...totalsOf([]), ...ms };
    return adviceOf({ totals, spanMs: sumOf(totals) }, { isAtRest: true, isPool: true, ...job });
  };
  const slowStart = { startup: 6_200, transfer: 2_600, computing: 1_200 };
  expect(advice(slowStart)).toBe(
    "Start-up took 62 % of the donors' time. Keep one pool open, or give it more items.",
  );
  expect(advice(slowStart, { isAtRest: false })).toBe('');
  expect(advice({ startup: 6_200, computing: 60_000 })).toBe('');
  expect(advice({ startup: 900, computing: 100 })).toBe('');
  expect(advice({ idle: 60_000, computing: 100 })).toBe('');
  expect(advice({})).toBe('');
});
