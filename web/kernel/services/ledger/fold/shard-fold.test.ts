import fc from 'fast-check';
import { expect, test } from 'vitest';
import type { EventBody } from '../../../../protocol/jobs/ledger-event.ts';
import {
  computed,
  eventOf,
  manifestOf,
  someEvent,
  someGroup,
  someIdentity,
} from '../../../testing/fake-jobs.ts';
import { JobFold } from './job-fold.ts';

type Range = [number, number];
const items = 12;
const leased = (range: Range): EventBody => ({
  kind: 'leased',
  round: 0,
  ranges: [range],
  to: someGroup(1),
  workers: 1,
  previous: [],
});
const delivered = (
  lease: number,
  range: Range,
  failed: Range[] = [],
  gaps: Range[] = [],
): EventBody =>
  computed(range, { failed, shard: { lease: someEvent(lease), gaps, groups: [someGroup(1)] } });

/** Each event's id is its position in `bodies`. */
function foldOf(bodies: readonly EventBody[], order = [...bodies.keys()]): JobFold {
  const fold = new JobFold({ ...manifestOf(items, { failuresMax: items }), v: 3, redundancy: 1 });
  for (const at of order)
    fold.add(someEvent(at), eventOf(bodies[at]!, someIdentity(at % 3), at + 1));
  return fold;
}

test('a delivery leaves its gaps leased, and a failure needs a second shard', () => {
  const first = [leased([0, 10]), delivered(0, [0, 8], [[1, 2]], [[4, 6]])];
  expect(foldOf(first)).toMatchObject({ committed: 5, failed: 0 });
  expect(foldOf(first).leases.leased.flat()).toEqual([4, 6, 8, 10]);
  expect(foldOf([...first, leased([1, 2]), delivered(2, [1, 2], [[1, 2]])])).toMatchObject({
    committed: 5,
    failed: 1,
  });
  expect(foldOf([...first, leased([1, 2]), delivered(2, [1, 2])])).toMatchObject({
    committed: 6,
    failed: 0,
  });
});

test('decisions, leases and homes do not depend on the order of events', () => {
  const range = fc
    .tuple(fc.nat(items - 3), fc.nat(items))
    .map(([first, more]): Range => [first, Math.min(items, first + 3 + more)]);
  const inside = ([first, end]: Range, isUsed: boolean): Range[] =>
    isUsed ? [[first + 1, end - 1]] : [];
  const id = fc.nat(7);
  const body = fc.oneof(
    range.map(leased),
    range.map((own) => computed(own)),
    fc
      .tuple(id, range, fc.boolean(), fc.boolean())
      .map(([lease, own, fails, gap]) =>
        delivered(lease, own, fails ? [own] : [], inside(own, gap)),
      ),
    fc.tuple(id, range).map(([lease, own]): EventBody => ({
      kind: 'revoked',
      lease: someEvent(lease),
      ranges: [own],
    })),
    fc.tuple(id, range).map(([event, own]): EventBody => ({
      kind: 'accepted',
      spans: [{ event: someEvent(event), range: own }],
    })),
    fc.tuple(fc.nat(1), id).map(([term, group]): EventBody => ({
      kind: 'homed',
      term: term + 1,
      groups: [someGroup(group)],
    })),
  );
  const shuffled = fc
    .array(body, { minLength: 8, maxLength: 16 })
    .chain((bodies) =>
      fc.tuple(
        fc.constant(bodies),
        fc.shuffledSubarray([...bodies.keys()], { minLength: bodies.length }),
      ),
    );
  const stateOf = (fold: JobFold) => [
    fold.state,
    fold.decidedSpans(0, 100),
    new Set(fold.leases.list()),
    fold.homes,
  ];
  fc.assert(
    fc.property(shuffled, ([bodies, order]) => {
      expect(stateOf(foldOf(bodies, order))).toEqual(stateOf(foldOf(bodies)));
    }),
    { seed: 39, numRuns: 400 },
  );
});
