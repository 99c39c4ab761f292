import { expect, test } from 'vitest';
import { member } from '../../../testing/fake-member.ts';
import { claimDelayMs, claimDelayMsMax } from './claim-delay.ts';
import { DonorSpeeds } from './donor-speeds.ts';

/** Each donor's delay, from their item times. `busy` are indexes. */
function delaysOf(itemTimes: readonly (number | null)[], busy: readonly number[] = []): number[] {
  const members = itemTimes.map((_, n) => member(n, 1, { claimed: Number(busy.includes(n)) }));
  const speeds = new DonorSpeeds();
  for (const [n, tookMs] of itemTimes.entries())
    if (tookMs !== null) speeds.onResult(members[n]!.peer, { items: 1, tookMs });
  return members.map(({ peer }, n) =>
    claimDelayMs({ peer, isBusy: busy.includes(n) }, members, speeds),
  );
}

test('idle donors claim in order of speed, and busy ones last', () => {
  expect(delaysOf([10_000, 20_000, 40_000, 5_000], [3])).toEqual([0, 1_000, 1_500, 2_000]);
});

test.each<[string, (number | null)[], number[]]>([
  ['donors are about equal', [20_000, 20_500], []],
  ['items are quick', [10, 400], []],
  ['all are busy', [1_000, 20_000], [0, 1]],
  ['the idle member has no result', [20_000, null], [0]],
])('nobody waits if %s', (_name, itemTimes, busy) => {
  expect(delaysOf(itemTimes, busy)).toEqual([0, 0]);
});

test('a donor that claims to take no time delays the others only briefly', () => {
  expect(Math.max(...delaysOf([0, 3_600_000, 3_600_000], [2]))).toBe(claimDelayMsMax);
});
