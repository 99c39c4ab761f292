// Sheds work that others could finish sooner (shedding-plan.ts decides what). Shedding the tail of
// a part takes three steps, and nothing is lost if the tab dies between any two. First the run is
// shortened, while the part still covers all its items. Then the tail is appended as a new lineage.
// Once the head is committed the old part ends, because each of its undecided items has another
// part.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { rendezvousRank } from '../../../lib/distributed/rendezvous-hashing.ts';
import { longRunMsMin } from '../../../limits.ts';
import { executorClient } from '../../../clients/executor.ts';
import { queueClient } from '../../../clients/queue.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../service.ts';
import { medianRttMs } from '../../../protocol/median-rtt.ts';
import { isVoted } from '../../../protocol/jobs/job-manifest.ts';
import type { ClaimedPart } from './claimed-part.ts';
import type { ClaimedParts } from './claimed-parts.ts';
import type { DonorView } from './donor-view.ts';
import {
  countSpanItems,
  splitIntoParts,
  endAfter,
  spansFrom,
  planShedding,
  shedMsMin,
  type PartProgress,
  type RoundRange,
} from '../balancing/shedding-plan.ts';

export class WorkShedder {
  /** For each shortened part: its first item that has a new part, once that is appended. */
  readonly #shedFrom = new WeakMap<ClaimedPart, Promise<number>>();
  readonly #itemMs = new Map<JobId, number>();
  #waiting = Infinity;
  #idleSince: number | undefined;
  #lastShedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly view: DonorView,
    private readonly parts: ClaimedParts,
  ) {}

  setWaiting(parts: number): void {
    this.#waiting = parts;
  }

  recordItemMs(job: JobId, itemMs: number): void {
    this.#itemMs.delete(job);
    this.#itemMs.set(job, itemMs);
    evictOldest(this.#itemMs, 256);
  }

  itemMs(job: JobId): number | undefined {
    return this.#itemMs.get(job);
  }

  /** Whether every core is in a long run, so that a part behind them would be shed. */
  get isBlocked(): boolean {
    return this.#busyMs(this.context.platform.clock.now()) >= shedMsMin;
  }

  /** The item from which the part's items have parts of their own; Infinity if none has. */
  async shedFrom(part: ClaimedPart): Promise<number> {
    return this.#shedFrom.get(part) ?? Infinity;
  }

  /** Stops the part that runs this item, and leaves it to others. */
  releasePartOf(job: JobId, item: number): void {
    const runsIt = ({ state, items }: ClaimedPart) =>
      state.kind === 'running' &&
      items.some(({ range: [first, end] }) => first <= item && item < end);
    this.parts.stop(this.parts.ofJob(job).filter(runsIt), 'shed');
  }

  /** Called periodically. Sheds work if the plan calls for it. */
  tick(): void {
    const now = this.context.platform.clock.now();
    const { idleHere, idleElsewhere, rank } = this.#idleWorkers();
    if (this.#waiting > 0 || idleHere + idleElsewhere === 0) {
      this.#idleSince = undefined;
      return;
    }
    this.#idleSince ??= now;
    const sheddable = this.#sheddable(now);
    const held = sheddable.flatMap((one) => this.#progressOf(one, now) ?? []);
    const plan = planShedding({
      now,
      waiting: this.#waiting,
      idleHere,
      idleElsewhere,
      idleSince: this.#idleSince,
      rank,
      lastShedAt: this.#lastShedAt,
      rttMs: medianRttMs(this.view.members),
      busyMs: this.#busyMs(now),
      held,
    });
    if (plan === undefined) return;
    this.#lastShedAt = now;
    switch (plan.kind) {
      case 'whole':
        return this.parts.stop(
          sheddable.filter(({ record }) => plan.records.includes(record)),
          'shed',
        );
      case 'tail':
        return this.shedTail(this.parts.get(plan.record)!, plan.keep, plan.partCount);
    }
  }

  /** Retains the part's first `keep` items and the one in progress, and queues the others. */
  shedTail(part: ClaimedPart, keep: number, partCount: number): void {
    const shedding = this.shedFrom(part).then(
      async (before) => (await this.#split(part, keep, partCount)) ?? before,
    );
    this.#shedFrom.set(part, shedding);
  }

  /**
   * Only results for the same range are compared, so the parts of checked jobs are never split. The
   * idle donor may have voted on them already, so they are given up only behind a long run.
   */
  #sheddable(now: number): ClaimedPart[] {
    const isBehindLongRuns = this.#busyMs(now) >= longRunMsMin;
    return this.parts
      .needingCore()
      .filter(
        ({ job, isUnstarted }) => !isVoted(job.manifest) || (isUnstarted && isBehindLongRuns),
      );
  }

  #idleWorkers(): { idleHere: number; idleElsewhere: number; rank: number } {
    let idleElsewhere = 0;
    const busy = [this.context.self.peer];
    for (const { peer, status, offer } of this.view.members) {
      if (peer === this.context.self.peer || status !== 'alive' || offer === null) continue;
      const { workersAllowed, claimed } = offer.sandbox;
      idleElsewhere += Math.max(0, workersAllowed - claimed);
      if (claimed > 0) busy.push(peer);
    }
    const rank = rendezvousRank('gift', this.context.self.peer, busy);
    return {
      idleHere: Math.max(0, this.view.workers - this.parts.needingCore().length),
      idleElsewhere,
      rank,
    };
  }

  #busyMs(now: number): number {
    const starts = this.parts
      .all()
      .flatMap(({ state }) => (state.kind === 'running' ? [state.since] : []));
    return starts.length < Math.max(1, this.view.workers) ? 0 : now - Math.max(...starts);
  }

  #progressOf(
    { record, job, state, items: spans }: ClaimedPart,
    now: number,
  ): PartProgress | undefined {
    const items = countSpanItems(spans);
    const measuredMs = this.#itemMs.get(job.id) ?? 0;
    if (state.kind === 'queued') {
      const itemMs = measuredMs || this.#firstItemMs(job.id, now);
      return { record, begun: false, finished: 0, items, itemMs };
    }
    if (state.kind !== 'running') return undefined;
    const { finished } = state.run;
    const ranMs = now - state.since;
    const itemMs = finished > 0 ? ranMs / finished : Math.max(ranMs, measuredMs);
    return { record, begun: true, finished, items, itemMs };
  }

  /**
   * Before any item has finished, the longest-running one gives a lower bound for the item time.
   */
  #firstItemMs(job: JobId, now: number): number {
    const first = this.parts
      .ofJob(job)
      .filter(({ state }) => state.kind === 'running' && state.run.finished === 0);
    return Math.max(0, ...first.map((part) => part.ranMs(now)));
  }

  /** Returns the first item that has got a new part, if any has. */
  async #split(part: ClaimedPart, keep: number, partCount: number): Promise<number | undefined> {
    const ranges = part.items.map(({ range }) => range);
    const reply = await executorClient.truncateRun(this.context, {
      record: part.record,
      end: endAfter(ranges, keep),
    });
    if (!reply.ok) return undefined;
    const { end } = reply.value.body;
    const tail = spansFrom(part.items, end);
    part.shorten(end);
    return tail.length > 0 && (await this.append(part.job.id, tail, partCount)) ? end : undefined;
  }

  /** Appends parts for these items. Returns false unless all were appended. */
  async append(job: JobId, items: readonly RoundRange[], count: number): Promise<boolean> {
    for (const [round, ranges] of splitIntoParts(items, count)) {
      const reply = await queueClient.appendParts(
        this.context,
        { job, round, ranges },
        { timeoutMs: 15_000 },
      );
      if (reply.ok) continue;
      this.context.platform.report(
        'warning',
        `A part could not be split for other donors: ${reply.fault.message}`,
      );
      return false;
    }
    return true;
  }
}
