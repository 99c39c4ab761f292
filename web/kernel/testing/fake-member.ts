import { makePeerId, storeId } from '../../lib/ids.ts';
import type { Member } from '../../protocol/contracts/membership.ts';
import { someIdentity } from './fake-jobs.ts';

/** The `n`th member of a group, as the others see it. */
export const member = (
  n: number,
  workersAllowed: number,
  changes: { claimed?: number; status?: Member['status'] } = {},
): Member => ({
  peer: makePeerId(someIdentity(n), new Uint8Array(8)),
  identity: someIdentity(n),
  store: storeId(`${n}`.padStart(32, '0')),
  status: changes.status ?? 'alive',
  rttMs: 1,
  offer: {
    state: 'idle',
    reason: '',
    machine: { cores: 4, memoryMiB: null },
    sandbox: {
      workersAllowed,
      workersRunning: 0,
      claimed: changes.claimed ?? 0,
      itemsPerSecond: 0,
    },
    storage: { keeps: true, usedMiB: 0, allowedMiB: 1 },
  },
});
