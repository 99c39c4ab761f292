import { describe, expect, it } from 'vitest';
import { makePeerId, type PeerId } from '../../../lib/ids.ts';
import { groupPeersMax, linkFillEveryMs, linksMin } from '../../../protocol/limits.ts';
import { testSigner } from '../../testing/test-crypto.ts';
import {
  joinerDialsFirstMs,
  unlistedFailuresMax,
  DialPlanner,
  memberLinksMax,
  otherSideAfterMs,
  redialFirstMs,
  redialMaxMs,
} from './dial-planner.ts';

const peers = Array.from({ length: 150 }, (_, i) =>
  makePeerId(testSigner(`peer ${i}`).identity, new Uint8Array(8)),
).toSorted() as PeerId[];
const [lowest, highest] = [peers[0]!, peers.at(-1)!];
const middle = peers.slice(1, 11);

describe('the dial planner', () => {
  it('has a new member dial the minimum number of links immediately, and replace each failure', () => {
    const plan = new DialPlanner(highest);
    plan.onWelcome(middle, 0);
    const first = plan.next(0);
    expect(first).toHaveLength(linksMin);
    expect(plan.next(0)).toEqual([]);
    plan.onDialFailed(first[0]!, 10);
    const [next, ...none] = plan.next(10);
    expect(none).toEqual([]);
    expect(first).not.toContain(next);
  });

  it('fills the mesh one link at a time, from the lower id, and from the higher after a delay', () => {
    const low = new DialPlanner(lowest);
    const high = new DialPlanner(highest);
    for (const plan of [low, high]) {
      plan.setLinks(new Set(middle.slice(0, linksMin)));
      for (const peer of middle) plan.onJoined(peer, 0);
    }
    expect(low.next(joinerDialsFirstMs - 1)).toEqual([]);
    expect(low.next(joinerDialsFirstMs)).toHaveLength(1);
    expect(low.next(joinerDialsFirstMs + linkFillEveryMs)).toEqual([]);
    expect(high.next(joinerDialsFirstMs + linkFillEveryMs)).toEqual([]);
    expect(high.next(otherSideAfterMs)).toHaveLength(1);
  });

  it('dials a new member only if that has not dialled first', () => {
    const plan = new DialPlanner(highest);
    plan.onJoined(middle[0]!, 0);
    plan.onGossip(middle[1]!, 0);
    expect(plan.next(2 * linkFillEveryMs)).toEqual([middle[1]]);
    expect(plan.next(joinerDialsFirstMs - 1)).toEqual([]);
    expect(plan.next(joinerDialsFirstMs)).toEqual([middle[0]]);
  });

  it('backs off exponentially after failures, up to a maximum', () => {
    const plan = new DialPlanner(lowest);
    const [peer] = middle as [PeerId];
    plan.onWelcome([peer], 0);
    let now = 0;
    const waits: number[] = [];
    for (let i = 0; i < 8; i++) {
      expect(plan.next(now)).toEqual([peer]);
      plan.onDialFailed(peer, now);
      const from = now;
      while (plan.next(now).length === 0) now += 100;
      waits.push(now - from);
      plan.onDialled(peer);
      now += linkFillEveryMs;
    }
    expect(waits[0]).toBe(redialFirstMs);
    expect(Math.max(...waits)).toBe(redialMaxMs);
    expect(waits).toEqual(waits.toSorted((a, b) => a - b));
  });

  it('drops failing peers known only from gossip, and peers missing from a new welcome', () => {
    const plan = new DialPlanner(lowest);
    const [ghost, listed] = middle as [PeerId, PeerId];
    plan.onGossip(ghost, 0);
    let now = 0;
    for (let i = 0; i < unlistedFailuresMax; i++) {
      now += redialMaxMs;
      expect(plan.next(now)).toEqual([ghost]);
      plan.onDialFailed(ghost, now);
    }
    expect(plan.next(now + 10 * redialMaxMs)).toEqual([]);
    plan.onJoined(listed, now);
    plan.onWelcome([], now);
    expect(plan.next(now + 10 * redialMaxMs)).toEqual([]);
  });

  it('never exceeds the link limit', () => {
    const plan = new DialPlanner(lowest);
    plan.setLinks(new Set(peers.slice(20, 20 + memberLinksMax)));
    plan.onWelcome(middle, 0);
    expect(plan.next(1_000_000)).toEqual([]);
    expect(memberLinksMax).toBeGreaterThanOrEqual(groupPeersMax - 1);
  });
});
