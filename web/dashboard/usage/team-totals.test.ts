import { expect, test } from 'vitest';
import type { TeamContribution } from '../../protocol/contracts/ledger.ts';
import { teamTotalOf } from './team-totals.ts';

const contribution = (identity: string, job: string, items: number, parts: number) =>
  ({ identity, job, items, parts, team: '' }) as unknown as TeamContribution;

test('totals the members’ contributions, counting a shared job once', () => {
  expect(
    teamTotalOf(
      [
        contribution('ann', 'a', 10, 1),
        contribution('bob', 'a', 5, 2),
        contribution('bob', 'b', 20, 4),
      ],
      'ann',
    ),
  ).toEqual({
    members: [
      { identity: 'bob', items: 25, parts: 6, jobs: 2 },
      { identity: 'ann', items: 10, parts: 1, jobs: 1 },
    ],
    items: 35,
    parts: 7,
    jobs: 2,
  });
});

test('includes this browser even if it has contributed nothing', () => {
  expect(teamTotalOf([], 'me')).toEqual({
    members: [{ identity: 'me', items: 0, parts: 0, jobs: 0 }],
    items: 0,
    parts: 0,
    jobs: 0,
  });
});
