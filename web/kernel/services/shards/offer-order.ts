// Orders job offers so that submitters share the network equally, however many jobs each has. Pure.
import { groupBy } from '../../../lib/collections/group-by.ts';
import { rankByRendezvous } from '../../../lib/distributed/rendezvous-hashing.ts';
import type { IdentityId } from '../../../lib/ids.ts';
import { sizeClassOf } from '../../../protocol/jobs/size-class.ts';
import type { JobOffer } from '../../../protocol/contracts/shards.ts';

/** How long a group serves a submitter while others wait: long enough to repay starting the job. */
export const turnMs = 120_000;
/** Similar waits count as equal, so that groups do not all choose the same submitter. */
const waitStepMs = 30_000;

type Urgency = (submitter: IdentityId, waitedMs: number) => number;
const byWait: Urgency = (_, waitedMs) => Math.floor(waitedMs / waitStepMs);

/**
 * Every submitter's first job, then every second one, and so on. Submitters go by urgency, and then
 * by a lot that `seed` decides. Their jobs go by priority, size and age.
 */
export function inFairOrder<T extends JobOffer>(
  offers: readonly T[],
  seed: string,
  urgencyOf = byWait,
): T[] {
  const sorted = offers.toSorted(
    (a, b) =>
      b.priority - a.priority ||
      sizeClassOf(a.undecidedItems) - sizeClassOf(b.undecidedItems) ||
      a.createdAt - b.createdAt ||
      (a.job < b.job ? -1 : 1),
  );
  const bySubmitter = groupBy(sorted, ({ submitter }) => submitter);
  return rankByRendezvous(seed, [...bySubmitter.keys()])
    .flatMap((submitter) => {
      const own = bySubmitter.get(submitter)!;
      const urgency = urgencyOf(submitter, Math.min(...own.map(({ waitedMs }) => waitedMs)));
      return own.map((offer, rank) => ({ offer, rank, urgency }));
    })
    .toSorted((a, b) => a.rank - b.rank || b.urgency - a.urgency)
    .map(({ offer }) => offer);
}

/** One group's turns among submitters. */
export class SubmitterTurns {
  /** Since when each has been served in its current turn, or has waited for this group. */
  #states = new Map<IdentityId, { readonly isServed: boolean; readonly since: number }>();

  /** Those whose turn still lasts come first, and then those that have waited longest. */
  order<T extends JobOffer>(offers: readonly T[], seed: string, now: number): T[] {
    return inFairOrder(offers, `${seed} ${Math.floor(now / turnMs)}`, (submitter, waitedMs) => {
      const { isServed = false, since = now } = this.#states.get(submitter) ?? {};
      if (isServed) return now - since < turnMs ? Number.MAX_SAFE_INTEGER : 0;
      // A home could claim any wait, so it counts only as far as this group has seen it.
      return byWait(submitter, Math.min(waitedMs, now - since));
    });
  }

  onChosen(offers: readonly JobOffer[], isChosen: (one: IdentityId) => boolean, now: number): void {
    const stateOf = (submitter: IdentityId) => {
      const [before, isServed] = [this.#states.get(submitter), isChosen(submitter)];
      const lasts = before?.isServed === isServed && !(isServed && now - before.since >= turnMs);
      return lasts ? before : { isServed, since: now };
    };
    this.#states = new Map(offers.map(({ submitter }) => [submitter, stateOf(submitter)]));
  }
}
