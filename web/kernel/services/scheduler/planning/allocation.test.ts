import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import { member } from '../../../testing/fake-member.ts';
import { LoadTracker } from '../load/load-tracker.ts';
import { allocateMembers as allocate } from './allocation.ts';

function allocateMembers(members: Member[], parts: number, before: ReadonlySet<Member['peer']>) {
  const tracker = new LoadTracker(member(99, 0).peer, { now: () => 0 });
  tracker.setMembers(members);
  return allocate(tracker.read().members, parts, before);
}

const none: ReadonlySet<never> = new Set();

describe('an allocation', () => {
  it('has a worker for each part if possible, from as few members as necessary', () => {
    const members = [member(1, 2), member(2, 4), member(3, 4)];
    expect(allocateMembers(members, 4, none).size).toBe(1);
    expect(allocateMembers(members, 5, none).size).toBe(2);
    expect(allocateMembers(members, 99, none).size).toBe(3);
    expect(allocateMembers(members, 0, none).size).toBe(0);
  });

  it('prefers members with the most spare workers, and retains those already allocated', () => {
    const [busy, free] = [member(1, 4, { claimed: 4 }), member(2, 4)];
    expect([...allocateMembers([busy, free], 3, none)]).toEqual([free.peer]);
    expect([...allocateMembers([busy, free], 3, new Set([busy.peer]))]).toEqual([busy.peer]);
  });

  it('never includes a member without workers, a suspected one, or more members than parts', () => {
    const members = fc.array(
      fc.record({
        workers: fc.nat(4),
        claimed: fc.nat(8),
        status: fc.constantFrom<Member['status']>('alive', 'suspect'),
      }),
      { maxLength: 24 },
    );
    fc.assert(
      fc.property(members, fc.nat(60), fc.nat(23), (list, parts, before) => {
        const all = list.map(({ workers, ...changes }, n) => member(n, workers, changes));
        const chosen = allocateMembers(
          all,
          parts,
          new Set(all.slice(0, before).map(({ peer }) => peer)),
        );
        const able = all.filter(
          ({ status, offer }) => status === 'alive' && offer!.sandbox.workersAllowed > 0,
        );
        for (const peer of chosen) expect(able.some((one) => one.peer === peer)).toBe(true);
        expect(chosen.size).toBeLessThanOrEqual(parts);
        const workers = able
          .filter(({ peer }) => chosen.has(peer))
          .reduce((sum, { offer }) => sum + offer!.sandbox.workersAllowed, 0);
        expect(chosen.size === able.length || workers >= parts).toBe(true);
      }),
    );
  });
});
