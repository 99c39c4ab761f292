// A fake state of the resources service: an idle donor, with overrides.
import type { Limits, ResourceState } from '../../protocol/contracts/resources.ts';
import { defaultLimits } from '../../protocol/contracts/default-limits.ts';
import { noMachineSignals } from '../services/resources/worker-policy.ts';
import type { Member } from '../../protocol/contracts/membership.ts';

export interface ResourceChanges extends Partial<Omit<ResourceState, 'limits'>> {
  readonly limits?: Partial<Limits>;
}

type Offer = NonNullable<Member['offer']>;

export const fakeOffer = (
  sandbox: Partial<Offer['sandbox']> = {},
  storage: Partial<Offer['storage']> = {},
): Offer => ({
  state: 'idle',
  reason: '',
  machine: { cores: 4, memoryMiB: null },
  sandbox: { workersAllowed: 2, workersRunning: 0, claimed: 0, itemsPerSecond: 0, ...sandbox },
  storage: { keeps: true, usedMiB: 0, allowedMiB: 500, ...storage },
});

export function fakeResourceState({ limits, ...changes }: ResourceChanges = {}): ResourceState {
  return {
    donating: true,
    consent: true,
    state: 'idle',
    reason: { code: '', sentence: '' },
    reasons: [],
    workersAllowed: 3,
    finishing: false,
    coresOfMachine: 4,
    quietMs: 0,
    resumesInMs: 0,
    anyway: null,
    limits: { ...defaultLimits(4, 8_192), ...limits },
    today: { uploadMiB: 0, downloadMiB: 0 },
    takenByOthers: null,
    signals: noMachineSignals,
    ...changes,
  };
}
