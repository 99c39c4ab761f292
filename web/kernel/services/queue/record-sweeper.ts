// Garbage collection for the queue: drops records and checkpoints whose items are decided, whose
// job has ended or is unknown, or whose holders are lost.
import type { JobId, RecordId } from '../../../lib/ids.ts';
import { hasEnded } from '../../../protocol/jobs/terminal-states.ts';
import { ledgerContract, runsElsewhere } from '../../../protocol/contracts/ledger.ts';
import { hasCheckpoints } from '../../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { QueuedRecord } from './records/record-index.ts';
import type { QueueDeps } from './queue-deps.ts';
import type { RecordSync } from './record-sync.ts';

/** How long to retain the records of an unknown job: its manifest may still be in flight. */
const unknownJobMs = 60_000;
/**
 * How long to retain records whose holders are lost: by then the stewards have appended their items
 * again.
 */
const lostRetentionMs = 60_000;
const lookupMax = 10_000;

export class RecordSweeper {
  readonly #unknownSince = new Map<JobId, number>();
  readonly #lostSince = new Map<RecordId, number>();
  readonly #startedAt: number;

  constructor(
    private readonly deps: QueueDeps,
    private readonly sync: RecordSync,
  ) {
    this.#startedAt = deps.context.platform.clock.now();
  }

  dropJob(job: JobId): void {
    this.#drop(this.deps.records.ofJob(job).slice(), true);
  }

  onDecided({
    job,
    ranges,
    ended,
  }: {
    job: JobId;
    ranges: readonly Range[];
    ended: boolean;
  }): void {
    const { records, checkpoints } = this.deps;
    void checkpoints.sweep(
      (one) =>
        one.job === job &&
        (ended || ranges.some(([first, end]) => first <= one.item && one.item < end)),
    );
    if (ended) return this.dropJob(job);
    const covered: QueuedRecord[] = [];
    const touched = new Set<RecordId>();
    for (const entry of records.ofJob(job)) {
      const { range } = entry.record;
      if (ranges.some(([first, last]) => first <= range[0] && range[1] <= last))
        covered.push(entry);
      else if (ranges.some(([first, last]) => first < range[1] && range[0] < last))
        touched.add(entry.id);
    }
    this.#drop(covered, false);
    if (touched.size > 0) void this.#dropDecided(job, ({ id }) => touched.has(id));
  }

  /**
   * The periodic pass. It also repeats this tab's ownership hints, and pulls records if a job has
   * none.
   */
  async sweep(): Promise<void> {
    const { context, records, jobs, group, holder, claimant, hints, checkpoints, remove } =
      this.deps;
    claimant.sweep();
    this.deps.runs.expire();
    await holder.remove([], false);
    const now = context.platform.clock.now();
    for (const { id, items, manifest } of jobs.values())
      if (hasCheckpoints(manifest)) await checkpoints.catchUp(id, items);
    // Only the root ledger says when items that have left this group no longer need their
    // checkpoints.
    for (const job of jobs.values())
      if (job.partial && runsElsewhere(job) && checkpoints.has(job.id))
        void context.ask(ledgerContract.findJob, { job: job.id });
    // Soon after the start, a job may be unknown only because it is still in flight.
    if (now - this.#startedAt >= unknownJobMs) await checkpoints.sweep();
    for (const job of records.jobs()) {
      const summary = jobs.get(job);
      if (summary === undefined) {
        // A ledger that is still loading knows no jobs.
        if (!jobs.isLoaded) continue;
        const since = this.#unknownSince.get(job) ?? now;
        this.#unknownSince.set(job, since);
        if (now - since >= unknownJobMs) this.dropJob(job);
        continue;
      }
      this.#unknownSince.delete(job);
      if (hasEnded(summary) || (summary.sharding !== undefined && runsElsewhere(summary)))
        this.dropJob(job);
      else await this.#dropDecided(job, () => true);
      for (const { id, record } of records.ofJob(job).slice()) {
        if (!group.holdersLost(record.holders, now) && !claimant.isLost(id)) {
          this.#lostSince.delete(id);
          continue;
        }
        const since = this.#lostSince.get(id) ?? now;
        this.#lostSince.set(id, since);
        if (now - since >= lostRetentionMs) remove([id], true);
      }
    }
    for (const job of this.#unknownSince.keys())
      if (records.ofJob(job).length === 0) this.#unknownSince.delete(job);
    for (const id of this.#lostSince.keys())
      if (records.get(id) === undefined) this.#lostSince.delete(id);
    for (const id of claimant.owned()) hints.owned(id); // Repeated, because a hint lasts only as long as a lease.
    const idle = [...jobs.values()].some(
      (job) => !hasEnded(job) && !runsElsewhere(job) && records.ofJob(job.id).length === 0,
    );
    if (idle) this.sync.pullIfDue(now);
  }

  /** Ends these records, and this tab's claims on them. */
  #drop(entries: readonly QueuedRecord[], immediately: boolean): void {
    if (entries.length === 0) return;
    const ids = entries.map(({ id }) => id);
    this.deps.remove(ids, true);
    for (const id of ids) this.deps.claimant.recordEnded(id, immediately);
  }

  /** Drops the records of `job` that `among` accepts and that have no undecided item left. */
  async #dropDecided(job: JobId, among: (entry: QueuedRecord) => boolean): Promise<void> {
    const { context, records } = this.deps;
    const entries = records.ofJob(job).filter(among);
    if (entries.length === 0) return;
    const end = entries.reduce((max, { record }) => Math.max(max, record.range[1]), 0);
    let from = entries[0]!.record.range[0];
    const undecided: Range[] = [];
    while (from < end) {
      const reply = await context.ask(ledgerContract.listUndecided, {
        job,
        from,
        end,
        max: lookupMax,
      });
      if (!reply.ok) return;
      const page = reply.value.body.undecided;
      undecided.push(...page.map(({ range }) => range));
      if (page.length < lookupMax) break;
      from = page.at(-1)!.range[1];
    }
    let at = 0;
    this.#drop(
      entries.filter(({ record: { range } }) => {
        while (at < undecided.length && undecided[at]![1] <= range[0]) at++;
        return at >= undecided.length || undecided[at]![0] >= range[1];
      }),
      false,
    );
  }
}
