// Decides when a job's results count as lost. Their submitter then has them computed again (rule
// 13), and a reader for whom that is impossible gets an error.
import type { DecidedSpan, JobSummary } from '../../../protocol/contracts/ledger.ts';
import { union } from '../../../lib/collections/range-list.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import { wasStopped } from '../../../protocol/jobs/terminal-states.ts';
import { goneAfterMs } from '../../../protocol/limits.ts';
import { membershipContract, type Member } from '../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError } from '../errors.ts';
import { hasDonors, hasInputs, openRound } from './new-round.ts';

/** Long enough for holders to reload, or for a server to restart. */
const lostAfterMs = 45_000;
/**
 * Reads of other results succeed in between, so an outage is over only when no read has failed for
 * this long.
 */
const recoveredAfterMs = 10_000;
/** Time for the submitter's tab to notice the loss too, or for the input's holders to return. */
const giveUpAfterMs = 75_000;
const lostResultsMax = 10_000;

export class LostResults {
  /** When reads from the same holders first failed, and when they last did. */
  readonly #failing = new Map<string, { readonly since: number; readonly at: number }>();
  /** Since when each result has been lost without a remedy. */
  readonly #lostSince = new Map<ObjectId, number>();

  constructor(private readonly host: { bus(): Bus; now(): number }) {}

  /**
   * Opens a new round for the `unreadable` spans that have been so for long.
   * @throws LullError 'not-found' if that stays impossible
   */
  async recompute(job: JobSummary, unreadable: readonly DecidedSpan[]): Promise<void> {
    const bus = this.host.bus();
    // Forget short outages. Remember long ones, because the reader will meet more results from the
    // same holders.
    if (unreadable.length === 0)
      for (const [holders, { since, at }] of this.#failing)
        if (at - since < lostAfterMs && this.host.now() - at >= recoveredAfterMs)
          this.#failing.delete(holders);
    // Accepted ones too: reading one result accepts its whole delivery, and an audit accepts results
    // that nobody has read.
    const invalid = unreadable.filter(({ shard }) => shard?.problem === 'invalid');
    // A tab that is offline, or alone at night, must not discard results whose holders will be back.
    const overdue =
      unreadable.length > 0 && !wasStopped(job) && (await hasDonors(bus, job.caught))
        ? await this.#overdueAmong(unreadable, job)
        : [];
    const lost = [...invalid, ...overdue];
    if (lost.length === 0) return;
    const ranges = union(
      lost.map(({ range, shard }) => (shard?.problem === undefined ? range : shard.range)),
    );
    if (job.manifest.submitter !== bus.self.identity)
      this.#giveUpEventually(lost[0]!, "Only the job's submitter can have it computed again.");
    // A new round discards the results, although their holders may yet return with the input.
    else if (!(await hasInputs(bus, job, ranges)))
      this.#giveUpEventually(
        lost[0]!,
        "It cannot be computed again, because the job's code or input is offline too.",
      );
    else if (!(await openRound(bus, job, ranges)))
      this.#giveUpEventually(lost[0]!, 'The ledger did not accept a request to compute it again.');
  }

  /** Whether the holders of these results have had time to reload. */
  areGone(unreadable: readonly DecidedSpan[]): boolean {
    return unreadable.some((span) => this.#recordFailure(span) >= goneAfterMs);
  }

  #giveUpEventually({ result, range }: DecidedSpan, obstacle: string): void {
    const since = this.#lostSince.get(result) ?? this.host.now();
    evictOldest(this.#lostSince.set(result, since), lostResultsMax);
    if (this.host.now() - since < giveUpAfterMs) return;
    // The next reader gets the remaining results first.
    this.#lostSince.clear();
    throw new LullError(
      'not-found',
      `No browser that is online has the result of item ${range[0]}. ${obstacle}`,
    );
  }

  async #overdueAmong(spans: readonly DecidedSpan[], job: JobSummary): Promise<DecidedSpan[]> {
    const group = await this.host.bus().ask(membershipContract.getView, {});
    if (!group.ok) return [];
    const { members } = group.value.body;
    return spans.filter((span) => this.#recordFailure(span) >= gracePeriodMs(span, job, members));
  }

  /** Returns for how long reads from the span's holders have been failing. */
  #recordFailure({ shard }: DecidedSpan): number {
    const holders = shard?.groups.toSorted().join() ?? 'home';
    const now = this.host.now();
    const before = this.#failing.get(holders);
    const since = before === undefined || now - before.at > 4 * lostAfterMs ? now : before.since;
    this.#failing.set(holders, { since, at: now });
    return now - since;
  }
}

/** For how long reads of a result must fail before it counts as lost. */
function gracePeriodMs(
  { shard, actor, tookMs }: DecidedSpan,
  { manifest }: JobSummary,
  members: readonly Member[],
): number {
  // Only a transient job has a caller who is blocked meanwhile.
  if (manifest.transient !== true) return lostAfterMs;
  // Holders in other groups are not probed, so their silence is timed here (rule 15).
  if (shard !== undefined) return goneAfterMs;
  if (members.some(({ peer }) => peer === actor)) return lostAfterMs;
  // Its donor is gone, and no member has a copy. A costly result is worth the wait for a reload.
  return Math.min(tookMs, goneAfterMs);
}
