import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { jobId, type PeerId } from '../../../lib/ids.ts';
import { success } from '../../../lib/outcome.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { member } from '../../../testing/fake-member.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { Allocator, Allocations, allocateMembers, declineCooldownMs } from './member-allocation.ts';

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

it('applies the latest allocation while its steward is alive', () => {
  const words = new Allocations();
  const [ann, bob] = [member(1, 1), member(2, 1)];
  const job = jobId('a'.repeat(64));
  words.setMembers([ann, bob]);
  expect(words.allocated(job)).toBeNull();
  words.record(ann.peer, job, true);
  words.record(bob.peer, job, false);
  expect(words.allocated(job)).toBe(false);
  words.setMembers([ann]);
  expect(words.allocated(job)).toBeNull();
});

describe('a steward', () => {
  const job = jobId('b'.repeat(64));
  /** A steward in a group of three, the messages that it sends, and the members that decline. */
  function steward(declining: ReadonlySet<string>) {
    const clock = new VirtualClock();
    const messages: string[] = [];
    const [self, ann, bob] = [member(1, 1), member(2, 1), member(3, 1)];
    const words = new Allocations();
    const context = {
      self: { peer: self.peer },
      platform: { clock },
      ask: (
        _contract: unknown,
        _resource: unknown,
        _verb: unknown,
        { jobs }: Told,
        { peer }: { peer: PeerId },
      ) => {
        messages.push(
          ...jobs.map(({ allocated }) => `${peer === ann.peer ? 'ann' : 'bob'} ${allocated}`),
        );
        const declined = jobs.flatMap((one) =>
          one.allocated && declining.has(peer) ? [one.job] : [],
        );
        return Promise.resolve(success({ body: { declined }, buffers: [] }));
      },
    } as unknown as ConstructorParameters<typeof Allocator>[0];
    const allocator = new Allocator(context, words, () => declining.has(self.peer));
    words.setMembers([self, ann, bob]);
    allocator.setMembers([self, ann, bob]);
    return { clock, messages, words, allocator };
  }
  type Told = {
    readonly jobs: readonly { readonly job: typeof job; readonly allocated: boolean }[];
  };

  it('replaces a member that declines, and asks it again after a while', async () => {
    const declining = new Set([member(1, 1).peer, member(2, 1).peer]);
    const { clock, messages, words, allocator } = steward(declining);
    allocator.update(job, 1);
    await clock.advance(1);
    expect(messages).toEqual(['ann true', 'bob true', 'ann false']);
    expect(words.allocated(job)).toBeNull();
    // With more parts than willing workers there is no replacement, and no member is asked
    // repeatedly.
    for (let look = 0; look < 5; look++) {
      allocator.update(job, 9);
      await clock.advance(1_000);
    }
    expect(messages).toHaveLength(3);
    declining.clear();
    await clock.advance(declineCooldownMs);
    allocator.update(job, 9);
    await clock.advance(1);
    expect(messages.slice(3)).toEqual(['ann true']);
    expect(words.allocated(job)).toBe(true);
  });
});
