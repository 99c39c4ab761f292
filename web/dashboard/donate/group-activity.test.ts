import { expect, it } from 'vitest';
import type { Member } from '../../protocol/contracts/membership.ts';
import { groupActivityOf } from './group-activity.ts';

const member = (
  state: string,
  workersAllowed: number,
  workersRunning: number,
  itemsPerSecond: number,
) =>
  ({
    offer: {
      state,
      machine: { cores: 8 },
      sandbox: { workersAllowed, workersRunning, itemsPerSecond },
    },
  }) as unknown as Member;

it('counts the group’s machines, donors and active work', () => {
  const members = [
    member('off', 0, 0, 0),
    member('idle', 4, 3, 12),
    member('in use', 0, 0, 0),
    { offer: null } as unknown as Member,
  ];
  expect(
    groupActivityOf(members, [{ state: 'running' }, { state: 'done' }, { state: 'queued' }]),
  ).toEqual({
    machines: 4,
    donors: 2,
    cores: 4,
    busy: 1,
    perSecond: 12,
    underWay: 2,
  });
  expect(groupActivityOf([], [])).toMatchObject({ machines: 0, cores: 0 });
});
