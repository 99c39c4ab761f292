// Remembers the donors of each job while their owners use their machines, or their tabs reload.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import type { IdentityId, JobId } from '../../../../lib/ids.ts';
import type { Clock } from '../../../../platform/ports.ts';
import type { DonorTally } from '../../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { AbleDonor } from './able-donors.ts';

const reloadMsMax = 30_000;
const jobsMax = 64;

export class PausedDonors {
  /** When each donor was last seen able to run the job, or paused. */
  readonly #seenAt = new Map<JobId, Map<IdentityId, number>>();

  constructor(
    private readonly clock: Clock,
    private readonly members: () => readonly Member[],
  ) {}

  /** Takes the latest survey. Returns the donors that could run the job before, and may again. */
  update(job: JobId, able: readonly AbleDonor[], tallies: readonly DonorTally[]): IdentityId[] {
    const now = this.clock.now();
    const seenAt = this.#seenAt.get(job) ?? new Map<IdentityId, number>();
    evictOldest(this.#seenAt.set(job, seenAt), jobsMax);
    for (const { identity } of able) seenAt.set(identity, now);
    for (const { identity, offer } of this.members()) {
      const isPaused = offer?.sandbox.workersAllowed === 0 && offer.state !== 'off';
      if (
        isPaused &&
        (seenAt.has(identity) || tallies.some((tally) => tally.identity === identity))
      )
        seenAt.set(identity, now);
    }
    for (const [identity, at] of seenAt) if (now - at > reloadMsMax) seenAt.delete(identity);
    return [...seenAt.keys()].filter((donor) => able.every(({ identity }) => identity !== donor));
  }
}
