import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { recordId } from '../../../lib/ids.ts';
import type { Range } from '../../../protocol/schemas.ts';
import {
  spansBefore,
  splitIntoParts,
  endAfter,
  spansFrom,
  shedCooldownMs,
  shedMsMin,
  shedRankDelayMs,
  idleSettleMs,
  countSpanItems,
  shedPartsMax,
  planShedding,
  type SheddingInputs,
  type PartProgress,
} from './shedding-plan.ts';

const record = (n: number) => recordId(n.toString(16).padStart(64, '0'));
const held = (n: number, more: Partial<PartProgress> = {}): PartProgress => ({
  record: record(n),
  begun: true,
  finished: 20,
  items: 101,
  itemMs: 100,
  ...more,
});
const situation = (more: Partial<SheddingInputs> = {}): SheddingInputs => ({
  now: 100_000,
  waiting: 0,
  idleHere: 0,
  idleElsewhere: 1,
  idleSince: 0,
  rank: 0,
  lastShedAt: -Infinity,
  rttMs: 0,
  busyMs: 0,
  held: [held(1)],
  ...more,
});

describe('a donor sheds', () => {
  it('half of its unstarted items for one idle worker, and equal shares for more', () => {
    expect(planShedding(situation())).toEqual({
      kind: 'tail',
      record: record(1),
      keep: 61,
      partCount: 1,
    });
    expect(planShedding(situation({ idleElsewhere: 3 }))).toEqual({
      kind: 'tail',
      record: record(1),
      keep: 41,
      partCount: 3,
    });
    expect(planShedding(situation({ idleElsewhere: 0, idleHere: 1 }))).toEqual({
      kind: 'tail',
      record: record(1),
      keep: 61,
      partCount: 1,
    });
  });

  it('whole unstarted parts first, starting with the latest claimed', () => {
    const ahead = [held(2, { begun: false, finished: 0 }), held(3, { begun: false, finished: 0 })];
    expect(planShedding(situation({ held: [held(1), ...ahead] }))).toEqual({
      kind: 'whole',
      records: [record(3)],
    });
    expect(planShedding(situation({ held: [held(1), ...ahead], idleElsewhere: 5 }))).toEqual({
      kind: 'whole',
      records: [record(2), record(3)],
    });
    // Its own workers pick up parts claimed ahead by themselves.
    expect(
      planShedding(situation({ held: [held(1), ...ahead], idleElsewhere: 0, idleHere: 1 }))?.kind,
    ).toBe('tail');
  });

  it('the tail of its longest part', () => {
    expect(
      planShedding(situation({ held: [held(1), held(2, { itemMs: 500 }), held(3)] })),
    ).toMatchObject({ record: record(2) });
  });

  it('no work if parts are queued, no worker is idle, or during the cooldown', () => {
    expect(planShedding(situation({ waiting: 1 }))).toBeUndefined();
    // Eight seconds are left. If three round trips take longer than half of that, shedding does not
    // pay.
    expect(planShedding(situation({ rttMs: 1_000 }))?.kind).toBe('tail');
    expect(planShedding(situation({ rttMs: 1_500 }))).toBeUndefined();
    expect(planShedding(situation({ idleElsewhere: 0 }))).toBeUndefined();
    expect(planShedding(situation({ lastShedAt: 100_000 - shedCooldownMs + 1 }))).toBeUndefined();
    expect(shedCooldownMs).toBeGreaterThanOrEqual(500);
    expect(planShedding(situation({ held: [] }))).toBeUndefined();
  });

  it('no work until others have been idle for a while, and later if higher-ranked donors may shed', () => {
    expect(planShedding(situation({ idleSince: 100_000 - idleSettleMs + 1 }))).toBeUndefined();
    const third = { rank: 2, idleElsewhere: 1 };
    expect(
      planShedding(situation({ ...third, idleSince: 100_000 - idleSettleMs })),
    ).toBeUndefined();
    expect(
      planShedding(
        situation({ ...third, idleSince: 100_000 - idleSettleMs - 2 * shedRankDelayMs }),
      ),
    ).toBeDefined();
    expect(
      planShedding(situation({ rank: 2, idleElsewhere: 3, idleSince: 100_000 - idleSettleMs })),
    ).toBeDefined();
  });

  it('no work that is faster to do than to shed, and never the item in progress', () => {
    expect(planShedding(situation({ held: [held(1, { itemMs: 3 })] }))).toBeUndefined();
    expect(
      planShedding(situation({ held: [held(1, { finished: 99, items: 100, itemMs: 60_000 })] })),
    ).toBeUndefined();
    expect(
      planShedding(situation({ held: [held(1, { finished: 98, items: 100, itemMs: 60_000 })] })),
    ).toMatchObject({
      keep: 99,
      partCount: 1,
    });
  });

  it('no more than is available and needed, in parts of a worthwhile size', () => {
    fc.assert(
      fc.property(
        fc.nat(50),
        fc.integer({ min: 1, max: 100_000 }),
        fc.nat(1_000),
        fc.integer({ min: 1, max: 30 }),
        (finished, more, itemMs, idle) => {
          const items = finished + more;
          const contribution = planShedding(
            situation({ idleElsewhere: idle, held: [held(1, { finished, items, itemMs })] }),
          );
          if (contribution === undefined) return true;
          if (contribution.kind !== 'tail') return false;
          const given = items - contribution.keep;
          const fair =
            contribution.keep > finished &&
            given >= 1 &&
            given <= more - 1 &&
            contribution.partCount >= 1 &&
            contribution.partCount <= Math.min(idle, shedPartsMax, given);
          return (
            fair &&
            given * itemMs >= shedMsMin &&
            contribution.keep - finished + 1 >=
              Math.floor((more - 1) / (contribution.partCount + 1))
          );
        },
      ),
      { numRuns: 500, seed: 5 },
    );
  });
});

describe('a tail', () => {
  const spans = [
    { range: [0, 10] as Range, round: 0 },
    { range: [20, 30] as Range, round: 2 },
  ];

  it('starts after the retained items, across gaps', () => {
    const ranges = spans.map(({ range }) => range);
    expect([0, 9, 10, 15, 20, 99].map((keep) => endAfter(ranges, keep))).toEqual([
      0, 9, 20, 25, 30, 30,
    ]);
  });

  it('and its head add up to the whole', () => {
    for (let at = 0; at <= 31; at++)
      expect(countSpanItems(spansBefore(spans, at)) + countSpanItems(spansFrom(spans, at))).toBe(
        20,
      );
    expect(spansBefore(spans, 25)).toEqual([spans[0], { range: [20, 25], round: 2 }]);
    expect(spansFrom(spans, 25)).toEqual([{ range: [25, 30], round: 2 }]);
  });

  it('is split into parts of one round each', () => {
    expect([...splitIntoParts(spans, 3)]).toEqual([
      [
        0,
        [
          [0, 7],
          [7, 10],
        ],
      ],
      [
        2,
        [
          [20, 27],
          [27, 30],
        ],
      ],
    ]);
    expect([...splitIntoParts(spans, 1)]).toEqual([
      [0, [[0, 10]]],
      [2, [[20, 30]]],
    ]);
  });
});
