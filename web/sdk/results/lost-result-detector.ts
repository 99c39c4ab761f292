// Decides when a job's results count as lost, so that its submitter has them computed again (rule
// 13).
import type { DecidedSpan, JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { union } from '../../kernel/lib/collections/range-list.ts';
import { wasStopped } from '../../kernel/lib/jobs/terminal-states.ts';
import type { Bus } from '../../kernel/service.ts';
import { hasDonors, openRound } from './new-round.ts';

/** Long enough for holders to reload, or for a server to restart. */
const lostAfterMs = 45_000;
/**
 * Reads of other results succeed in between, so an outage is over only when no read has failed for
 * this long.
 */
const recoveredAfterMs = 10_000;

export class LostResults {
  /** When reads from the same holders first failed, and when they last did. */
  readonly #failing = new Map<string, { readonly since: number; readonly at: number }>();

  constructor(
    private readonly bus: () => Bus,
    private readonly now: () => number,
  ) {}

  /**
   * Opens a new round for the `unreadable` spans that have been so for long. A small job's
   * input may be gone with its results, unless it was `submittedHere`.
   */
  async recompute(
    job: JobSummary,
    unreadable: readonly DecidedSpan[],
    submittedHere: boolean,
  ): Promise<void> {
    const bus = this.bus();
    if (
      (job.sharding === undefined && !submittedHere) ||
      job.manifest.submitter !== bus.self.identity
    )
      return;
    // Forget short outages. Remember long ones, because the reader will meet more results from the
    // same holders.
    if (unreadable.length === 0)
      for (const [holders, { since, at }] of this.#failing)
        if (at - since < lostAfterMs && this.now() - at >= recoveredAfterMs)
          this.#failing.delete(holders);
    // Accepted ones too: reading one result accepts its whole delivery, and an audit accepts results
    // that nobody has read.
    const invalid = unreadable.filter(({ shard }) => shard?.problem === 'invalid');
    // A tab that is offline, or alone at night, must not discard results whose holders will be back.
    const overdue =
      unreadable.length > 0 && !wasStopped(job) && (await hasDonors(bus, job.caught))
        ? unreadable.filter((span) => this.#isOverdue(span))
        : [];
    const ranges = union(
      [...invalid, ...overdue].map(({ range, shard }) =>
        shard?.problem === undefined ? range : shard.range,
      ),
    );
    if (ranges.length > 0) await openRound(bus, job.id, ranges);
  }

  #isOverdue({ shard }: DecidedSpan): boolean {
    const holders = shard?.groups.toSorted().join() ?? 'home';
    const now = this.now();
    const before = this.#failing.get(holders);
    const since = before === undefined || now - before.at > 4 * lostAfterMs ? now : before.since;
    this.#failing.set(holders, { since, at: now });
    return now - since >= lostAfterMs;
  }
}
