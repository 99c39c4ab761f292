import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { eventId, identityId, objectId } from '../../../../lib/ids.ts';
import { partTargetMs } from '../../../../protocol/limits.ts';
import { failedRangesMax } from '../../../../protocol/jobs/ledger-event.ts';
import type { JobInput } from '../../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import { manifestOf, someJob, summaryOf } from '../../../testing/fake-jobs.ts';
import { planComputedEvents } from '../commit/commit-plan.ts';
import { deadlineMsOf } from '../load/deadlines.ts';
import { timingsMax, type PartTiming } from '../load/item-times.ts';
import { rangesOf } from '../spans.ts';
import { nextPartSize, inputEnd, batchEnd, partMsOf } from './part-sizing.ts';
import { partsAhead, planAppends, type AppendPlanInputs } from './append-plan.ts';
import { uncovered } from '../../../../lib/collections/uncovered-ranges.ts';

const hex = (n: number, digits = 64) => n.toString(16).padStart(digits, '0');
const range: JobInput = { kind: 'range', items: 10_000_000, offset: 0 };
const span = (first: number, end: number, round = 0, failedBy: number[] = []) => ({
  range: [first, end] as Range,
  round,
  failedBy: failedBy.map((n) => identityId(hex(n))),
});

describe('the deadline of a part', () => {
  it('is a minute plus a bounded run time, however many items the part has', () => {
    expect(deadlineMsOf(1_000_000, 60_000, [{ items: 100, tookMs: 1_000 }])).toBe(66_000);
    expect(deadlineMsOf(1, 60_000, [{ items: 1, tookMs: 20_000 }])).toBe(100_000);
    expect(deadlineMsOf(1_000_000, 60_000, [])).toBe(60_000 + 8 * 60_000);
  });
});

describe('the size of a part', () => {
  it.each([0.01, 0.1, 1, 10, 100, 1_000, 5_000])(
    'comes to about a second where an item takes %d ms',
    (itemMs) => {
      const recent: PartTiming[] = [];
      let rounds = 0;
      let size = 0;
      for (; rounds < 12; rounds++) {
        size = nextPartSize(recent, 10_000_000, 4, 0);
        recent.push({ items: size, tookMs: size * itemMs });
      }
      const took = size * itemMs;
      expect(took).toBeLessThanOrEqual(Math.max(partTargetMs, itemMs));
      expect(took).toBeGreaterThan(partTargetMs * 0.49);
    },
  );

  const inShard = { sharding: { active: true, here: 1, version: 1 } };
  const betweenShards = { sharding: { active: false, here: 0, version: 2 } };
  it.each([
    ['a second for one worker', 1, {}, {}, 1_000],
    ['a second for each of a few workers', 4, {}, {}, 4_000],
    ['limited for many workers', 150, {}, {}, 8_000],
    ['longer in a shard', 2, {}, inShard, 5_000],
    ['short while other groups stand by', 150, {}, betweenShards, 1_000],
    ['short if it is voted on', 150, { redundancy: 2 }, {}, 1_000],
  ])('is %s', (_name, workers, options, state, ms) => {
    const summary = summaryOf(someJob, manifestOf(1, options), { items: 1, ...state });
    expect(partMsOf(summary, workers)).toBe(ms);
  });

  it('reaches tens of thousands within four parts where items do nothing', () => {
    const recent: PartTiming[] = [];
    for (let i = 0; i < 4; i++) {
      const size = nextPartSize(recent, 10_000_000, 1, 0);
      recent.push({ items: size, tookMs: 0 });
    }
    expect(recent.at(-1)!.items).toBeGreaterThan(30_000);
  });

  it('grows from all measurements: four parts of a lone worker are enough to reach a second', () => {
    const probes = Array.from({ length: partsAhead(1, 0) }, () => nextPartSize([], 600, 1, 0));
    expect(probes).toEqual([1, 1, 1, 1]);
    const recent = probes.map((items) => ({ items, tookMs: 10 }));
    expect(nextPartSize(recent, 600, 1, 0)).toBe(99);
    expect(nextPartSize([...recent, { items: 20, tookMs: 200 }], 600, 1, 0)).toBe(3 * 23);
    expect([partsAhead(1, timingsMax - 1), partsAhead(1, timingsMax)]).toEqual([4, 8]);
  });

  it('grows step by step however many brief parts were measured', () => {
    const brief = Array.from({ length: timingsMax }, () => ({ items: 4, tookMs: 0.2 }));
    expect(nextPartSize(brief, 1e6, 8, 0)).toBe(32 * 16);
  });

  it('gives a lone worker the end of a job in one part', () => {
    const recent = [{ items: 100, tookMs: 1_000 }];
    expect(nextPartSize(recent, 80, 1, 0)).toBe(80);
    expect(nextPartSize(recent, 80, 2, 0)).toBe(20);
    expect(nextPartSize(recent, 80, 0, 0)).toBe(40);
  });

  it('shrinks as soon as items get slower', () => {
    const cheap = Array.from({ length: timingsMax }, () => ({ items: 1_000, tookMs: 1_000 }));
    const dear = Array.from({ length: 3 }, () => ({ items: 1_000, tookMs: 10_000 }));
    expect(nextPartSize([...cheap, ...dear], 1e6, 4, 0)).toBeLessThanOrEqual(100);
  });

  it('spreads the end of a job over all workers, but not in tiny parts', () => {
    const recent = [{ items: 100, tookMs: 1_000 }];
    expect(nextPartSize(recent, 80, 4, 0)).toBe(10);
    expect(nextPartSize(recent, 8, 4, 0)).toBe(9); // 100 ms worth, all in one part
    expect(nextPartSize([], 6, 8, 0)).toBe(1);
    // With a round trip of 300 ms, a part is 600 ms of work, during which the next one is claimed.
    expect(nextPartSize(recent, 80, 4, 300)).toBe(59);
    expect(nextPartSize(recent, 1e6, 4, 300)).toBe(nextPartSize(recent, 1e6, 4, 0));
  });

  it('fetches a bounded run of input', () => {
    const object = objectId(hex(1));
    expect(inputEnd({ kind: 'chunks', object, items: 100, bytes: 1024 * 1024 }, 10)).toBe(18);
    expect(inputEnd({ kind: 'chunks', object, items: 100, bytes: 64 * 1024 * 1024 }, 10)).toBe(11);
    const lines: JobInput = {
      kind: 'lines',
      object,
      items: 120,
      perSegment: Array.from({ length: 12 }, () => 10),
    };
    expect(inputEnd(lines, 0)).toBe(80);
    expect(inputEnd(lines, 15)).toBe(90);
    expect(inputEnd(lines, 115)).toBe(120);
  });

  it('ends with its batch of input', () => {
    const chunks: JobInput = {
      kind: 'chunks',
      object: objectId(hex(1)),
      items: 20,
      bytes: 1024 * 1024,
    };
    const batches = [
      { batch: null, first: 0, input: { kind: 'range' as const, items: 10, offset: 0 } },
      { batch: eventId(hex(2)), first: 10, input: chunks },
    ];
    expect([0, 9, 10, 13, 27].map((first) => batchEnd(batches, first))).toEqual([
      10, 10, 18, 21, 30,
    ]);
    const undecided = [
      { range: [4, 10] as const, round: 0, failedBy: [] },
      { range: [10, 30] as const, round: 0, failedBy: [] },
    ];
    const recent = [{ items: 1_000, tookMs: 10 }];
    const plan = planAppends({
      batches,
      undecided,
      queued: [],
      waiting: 0,
      workers: 1,
      rttMs: 0,
      partItemsMin: 1,
      recent,
    });
    expect(rangesOf(plan)).toEqual([
      [4, 10],
      [10, 18],
      [18, 26],
      [26, 30],
    ]);
  });
});

describe('the steward', () => {
  const situation = (more: Partial<AppendPlanInputs>): AppendPlanInputs => ({
    batches: [{ batch: null, first: 0, input: range }],
    undecided: [],
    queued: [],
    waiting: 0,
    workers: 2,
    rttMs: 0,
    partItemsMin: 1,
    recent: [{ items: 10, tookMs: 1_000 }],
    ...more,
  });

  it('appends as many parts as should wait, from the first open item on', () => {
    const ranges = rangesOf(planAppends(situation({ undecided: [span(0, 1_000)] })));
    expect(ranges).toHaveLength(partsAhead(2, 1));
    expect(ranges[0]![0]).toBe(0);
    ranges.slice(1).forEach(([first], i) => expect(first).toBe(ranges[i]![1]));
  });

  it('does nothing while enough is waiting, or everything is queued', () => {
    expect(planAppends(situation({ undecided: [span(0, 1_000)], waiting: 4 }))).toEqual([]);
    expect(
      planAppends(
        situation({
          undecided: [span(5, 15)],
          queued: [
            [10, 20],
            [0, 10],
          ],
        }),
      ),
    ).toEqual([]);
  });

  it('appends again what only lost records cover', () => {
    const ranges = rangesOf(
      planAppends(situation({ undecided: [span(0, 30)], queued: [[10, 30]] })),
    );
    expect(
      ranges.flatMap(([first, end]) => Array.from({ length: end - first }, (_, i) => first + i)),
    ).toEqual([0, 1, 2, 3, 4, 5, 6, 7, 8, 9]);
  });

  it('puts failed items in small parts of their own, and each round in its own', () => {
    const plan = planAppends(
      situation({
        recent: [{ items: 100, tookMs: 100 }],
        undecided: [span(0, 10, 0, [1]), span(10, 40, 1)],
      }),
    );
    expect(plan).toEqual([
      { range: [0, 8], round: 0, hasFailed: true },
      { range: [8, 10], round: 0, hasFailed: true },
      { range: [10, 40], round: 1, hasFailed: false },
    ]);
  });

  it('covers each open item once and nothing else, whatever is queued', () => {
    const ranges = fc.array(
      fc
        .tuple(fc.nat({ max: 200 }), fc.integer({ min: 1, max: 30 }))
        .map(([first, size]): Range => [first, first + size]),
      { maxLength: 12 },
    );
    fc.assert(
      fc.property(ranges, ranges, (wanted, queued) => {
        const inside = (list: readonly Range[], item: number) =>
          list.some(([first, end]) => first <= item && item < end);
        const merged: Range[] = [];
        for (let item = 0; item < 240; item++) {
          if (!inside(wanted, item)) continue;
          const last = merged.at(-1);
          if (last?.[1] === item) merged[merged.length - 1] = [last[0], item + 1];
          else merged.push([item, item + 1]);
        }
        const open = uncovered(
          merged.map(([first, end]) => span(first, end)),
          queued,
        ).map((one) => one.range);
        for (let item = 0; item < 240; item++) {
          expect(open.filter(([first, end]) => first <= item && item < end).length).toBe(
            inside(wanted, item) && !inside(queued, item) ? 1 : 0,
          );
        }
      }),
    );
  });
});

describe('the events of a result', () => {
  it('are a single event if one round covers the result', () => {
    expect(
      planComputedEvents(
        [0, 10],
        [[3, 4]],
        [
          { range: [0, 5], round: 0 },
          { range: [5, 10], round: 0 },
        ],
      ),
    ).toEqual([{ range: [0, 10], failed: [[3, 4]], round: 0 }]);
  });

  it('are split where the round changes, and omit items outside the spans', () => {
    expect(
      planComputedEvents(
        [0, 10],
        [[4, 7]],
        [
          { range: [0, 5], round: 0 },
          { range: [6, 9], round: 1 },
        ],
      ),
    ).toEqual([
      { range: [0, 5], failed: [[4, 5]], round: 0 },
      { range: [6, 9], failed: [[6, 7]], round: 1 },
    ]);
  });

  it('stay within the limit of failed ranges per event', () => {
    const items = 4 * failedRangesMax + 2;
    const failed = Array.from({ length: items / 2 }, (_, i): Range => [2 * i, 2 * i + 1]);
    const events = planComputedEvents([0, items], failed, [{ range: [0, items], round: 0 }]);
    expect(events.flatMap((event) => event.failed)).toEqual(failed);
    for (const event of events) expect(event.failed.length).toBeLessThanOrEqual(failedRangesMax);
    events.slice(1).forEach((event, i) => expect(event.range[0]).toBe(events[i]!.range[1]));
    expect(events.at(-1)!.range[1]).toBe(items);
  });
});
