// Defers some items of a claimed part to other donors for a while: failed ones that another donor is
// better placed to retry, those that take longer than this machine usually stays idle, and those
// beyond the share of an implausibly fast donor.
import { evictOldest } from '../../../../lib/collections/evict-oldest.ts';
import { uncovered } from '../../../../lib/collections/uncovered-ranges.ts';
import type { IdentityId, JobId, RecordId } from '../../../../lib/ids.ts';
import { speedLimitMsMax } from '../../../../protocol/jobs/implausible-speed.ts';
import type { Clock } from '../../../../platform/ports.ts';
import { isBarred, type JobSummary } from '../../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../../platform/service.ts';
import { findAbleDonors, otherDonors, type AbleDonor } from './able-donors.ts';
import { undecidedSpansMax, type UndecidedItems } from '../look-up-undecided.ts';
import { PausedDonors } from './paused-donors.ts';
import { awaitsPausedDonor, leavesToOthers } from './retry-policy.ts';
import { itemsAllowed } from './speed-limit.ts';
import { countSpanItems, endAfter, rangesOf, spansBefore, type UndecidedRange } from '../spans.ts';
import { patienceMs, propagationMs } from '../timing.ts';
import type { DeferralReason } from './claim-ending.ts';

/** The items that a donor computes of its part, and why it leaves any to others. */
interface Admission {
  readonly spans: UndecidedRange[];
  readonly reason: DeferralReason;
}

export class ItemDeferral {
  readonly #deferredSince = new Map<RecordId, number>();
  /** When items of each job were last reserved for a paused donor. */
  readonly #reservedAt = new Map<JobId, number>();
  readonly #paused: PausedDonors;
  #survey: { job: JobId; at: number; able: Promise<AbleDonor[]> } | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly clock: Clock,
    private readonly members: () => readonly Member[],
  ) {
    this.#paused = new PausedDonors(clock, members);
  }

  delete(record: RecordId): void {
    this.#deferredSince.delete(record);
  }

  /** `pending`: the items of the job that this tab has taken on, and not yet committed. */
  async admit(
    job: JobSummary,
    record: RecordId,
    { spans, long, tallies, items }: UndecidedItems,
    pending: () => number,
  ): Promise<Admission> {
    const { id, manifest } = job;
    const { peer, identity: self } = this.bus.self;
    const idleSeconds = this.members().find((member) => member.peer === peer)?.offer?.sandbox
      .stretchSeconds;
    // A machine whose idle time is still unknown may be the right one.
    const tooLong = long.filter(({ ranMs }) => ranMs >= 1_000 * (idleSeconds ?? Infinity));
    const avoided = tooLong.length > 0 && this.#deferredMs(record) < patienceMs ? tooLong : [];
    const candidates = uncovered(
      spans,
      avoided.map(({ item }) => [item, item + 1]),
    ).slice(0, undecidedSpansMax);
    const allowedBeside = (running: readonly { readonly identity: IdentityId }[]) =>
      itemsAllowed({
        self,
        running: running.map(({ identity }) => identity),
        tallies,
        items,
        itemMsMax: manifest.itemMs,
      }) - pending();
    // Most parts need no survey: nothing has failed, and the limit would not apply anyway.
    if (
      candidates.every(({ failedBy }) => failedBy.length === 0) &&
      allowedBeside(otherDonors(this.members(), self)) >= countSpanItems(candidates)
    )
      return { spans: candidates, reason: 'too-long' };
    const able = (await this.#ableDonors(id)).filter(({ identity }) => !isBarred(identity, job));
    const paused = this.#paused.update(id, able, tallies).filter((donor) => !isBarred(donor, job));
    const facts = ({ failedBy }: UndecidedRange) => ({ self, failedBy, able, tallies });
    const unreserved = candidates.filter(
      (span) => span.failedBy.length === 0 || !awaitsPausedDonor(facts(span), paused),
    );
    // A pause does not use up the time that its donor has for taking the items.
    if (unreserved.length < candidates.length)
      evictOldest(this.#reservedAt.set(id, this.clock.now()), 1_024);
    const unreservedMs = this.clock.now() - (this.#reservedAt.get(id) ?? -Infinity);
    // By then another donor has finished the parts that it holds, and would have taken these.
    if (Math.min(this.#deferredMs(record), unreservedMs) >= patienceMs + 4 * manifest.itemMs)
      return { spans: candidates, reason: 'too-long' };
    const mine = unreserved.filter(
      (span) => span.failedBy.length === 0 || !leavesToOthers(facts(span)),
    );
    const allowed = allowedBeside(able.filter(({ isRunning }) => isRunning));
    if (allowed >= countSpanItems(mine) || this.#deferredMs(record) >= speedLimitMsMax)
      return { spans: mine, reason: candidates.length > 0 ? 'retry-elsewhere' : 'too-long' };
    const allowedSpans = allowed <= 0 ? [] : spansBefore(mine, endAfter(rangesOf(mine), allowed));
    return { spans: allowedSpans, reason: mine.length > 0 ? 'too-fast' : 'retry-elsewhere' };
  }

  /** Whether another donor with a core has not failed at these items. */
  othersMayTry({ failedBy }: Pick<UndecidedRange, 'failedBy'>): boolean {
    return otherDonors(this.members(), this.bus.self.identity).some(
      ({ identity }) => !failedBy.includes(identity),
    );
  }

  /** How long this part has been deferred here. */
  #deferredMs(record: RecordId): number {
    const now = this.clock.now();
    const since = this.#deferredSince.get(record) ?? now;
    this.#deferredSince.set(record, since);
    evictOldest(this.#deferredSince, 1_024);
    return now - since;
  }

  /** Failed parts come in bursts, and one survey of the group serves them all. */
  #ableDonors(job: JobId): Promise<AbleDonor[]> {
    const at = this.clock.now();
    if (this.#survey?.job !== job || at - this.#survey.at >= propagationMs)
      this.#survey = { job, at, able: findAbleDonors(this.bus, this.members(), job) };
    return this.#survey.able;
  }
}
