import { expect, test } from 'vitest';
import { groupId, identityId, peerId } from '../../../lib/ids.ts';
import { rosterOf } from './build-roster.ts';

type Work = readonly [items: number, itemMs: number];

/** Returns the line of the first of the machines, which all compute one job. */
function firstLineOf(...machines: Work[]) {
  const group = groupId('0'.repeat(32));
  const tabs = machines.map(([items, itemMs], n) => ({
    peer: peerId(`${`${n}`.repeat(32)}-${'0'.repeat(16)}`),
    identity: identityId(`${n}`.repeat(64)),
    store: null,
    group,
    isDormant: false,
    isSilent: false,
    report: {
      name: '',
      browser: 'Chrome',
      offer: null,
      items,
      itemTime: { job: 'a', items, itemMs, isCurrent: true },
    },
  }));
  const totals = { machines: 0, donors: 0, cores: 0, busy: 0, groups: 1, jobs: 0 };
  return rosterOf({ totals, groups: [], tabs }, tabs[0]!.peer).machines[0]!;
}

test.each<[string, Work, Work, number | null, boolean]>([
  ['a few long items show a slow machine', [4, 8_000], [11, 3_000], 0.375, true],
  ['two items do not, however long', [2, 60_000], [16, 3_000], null, false],
  ['a few short items do not', [4, 800], [11, 300], null, false],
  ['half the speed may be chance after a few items', [4, 6_000], [8, 3_000], 0.5, false],
  ['half the speed is slow after eight', [8, 6_000], [16, 3_000], 0.5, true],
  ['nobody is compared while all have only a few', [3, 90_000], [7, 30_000], null, false],
])('%s', (_, own, other, speed, isSlow) => {
  expect(firstLineOf(own, other)).toMatchObject({ speed, isSlow });
});
