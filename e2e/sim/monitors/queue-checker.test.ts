import { describe, expect, it } from 'vitest';
import type { PeerId, RecordId, StoreId } from '../../../web/lib/ids.ts';
import { leaseMs, suspectAfterMs } from '../../../web/protocol/limits.ts';
import type { Claim } from '../../../web/protocol/contracts/queue.ts';
import { VirtualClock } from '../../../web/kernel/testing/virtual-clock.ts';
import { SimEventHash } from './event-hash.ts';
import { QueueChecker, type ObservedQueue, type PeerStatus } from './queue-checker.ts';
import { Violations } from './violations.ts';

const record = 'record' as RecordId;
const claim = { record, stopAt: Infinity } as Claim;

/** The invariants violated if a holder, `uptimeMs` after its restart, gives a part a second owner. */
function reassignAfterRestart(status: PeerStatus, uptimeMs: number, renewedAt?: number) {
  const violations = new Violations(new SimEventHash(), () => 0);
  const checker = new QueueChecker(violations, new Map());
  const start = (name: string, claims: Claim[] = []): ObservedQueue => ({
    peer: name as PeerId,
    store: name as StoreId,
    clock: new VirtualClock(),
    startedAt: 0,
    alive: () => true,
    claims: () => claims,
  });
  const [owner, rival] = [start('owner', [claim]), start('rival', [claim])];
  checker.add(owner);
  checker.granted(start('holder'), record, owner.peer, 1, 60_000, () => 'alive');
  const restarted = start('holder');
  if (renewedAt !== undefined) checker.renewed(restarted, record, 1, renewedAt);
  checker.granted(restarted, record, rival.peer, 2, uptimeMs, () => status);
  checker.claimed(rival, claim);
  return violations.list.map(({ invariant }) => invariant);
}

describe('a second owner after a holder has restarted', () => {
  it('is allowed if the holder suspects the first', () => {
    expect(reassignAfterRestart('suspected', 1)).toEqual([]);
    expect(reassignAfterRestart('suspected', leaseMs, leaseMs / 2)).toEqual([]);
  });

  it('is allowed once the first has been silent for long enough', () => {
    expect(reassignAfterRestart('unknown', suspectAfterMs - 1)).toEqual(['S4']);
    expect(reassignAfterRestart('unknown', suspectAfterMs)).toEqual([]);
  });

  it('is a violation if the holder sees the first alive', () => {
    expect(reassignAfterRestart('alive', suspectAfterMs)).toEqual(['S4']);
    expect(reassignAfterRestart('alive', leaseMs, leaseMs / 2)).toEqual(['S4']);
  });

  it('is a violation if the first has outstayed its lease', () => {
    expect(reassignAfterRestart('suspected', leaseMs)).toEqual(['S4']);
    expect(reassignAfterRestart('suspected', 2 * leaseMs, leaseMs / 2)).toEqual(['S4']);
  });
});
