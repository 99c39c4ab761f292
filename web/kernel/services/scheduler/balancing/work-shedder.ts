// Sheds work that others could finish sooner (shedding-plan.ts decides what). Shedding the tail of
// a part takes three steps, and nothing is lost if the tab dies between any two. First the run is
// shortened, while the part still covers all its items. Then the tail is appended as a new lineage.
// Once the head is committed the old part ends, because each of its undecided items has another
// part.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId, RecordId } from '../../../lib/ids.ts';
import { rendezvousRank } from '../../../lib/distributed/rendezvous-hashing.ts';
import { executorContract, type Running } from '../../../protocol/contracts/executor.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import { queueContract } from '../../../protocol/contracts/queue.ts';
import type { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import type { ServiceContext } from '../../../service.ts';
import { medianRttMs } from '../../../protocol/median-rtt.ts';
import {
  spansBefore,
  splitIntoParts,
  endAfter,
  spansFrom,
  planShedding,
  shedMsMin,
  type PartProgress,
  type RoundRange,
} from './shedding-plan.ts';

/** The view of a claimed part that the shedder reads and updates. */
export interface SheddablePart {
  readonly job: { readonly id: JobId };
  readonly claim: { readonly record: RecordId };
  readonly phase: 'running' | 'committing';
  readonly stopping: boolean;
  /** The items that run; undefined until they are known. */
  readonly runnable: readonly RoundRange[] | undefined;
  /** The first item that no longer runs here. */
  shortenedTo: number | undefined;
  /** From this item on, the items have parts of their own. */
  shedFrom: number | undefined;
  /** Settles when the shedding in progress has succeeded or failed. */
  shedding: Promise<void> | undefined;
}

export interface WorkShedderHost<T extends SheddablePart> {
  allowed(): number;
  members(): readonly Member[];
  claimedParts(): Iterable<T>;
  /** Stops these parts, and leaves them to others for a while. */
  release(parts: readonly T[]): void;
}

export class WorkShedder<T extends SheddablePart> {
  #running = new Map<RecordId, Running>();
  /** When each run got its worker. The executor counts from the claim instead. */
  readonly #runningSince = new Map<RecordId, number>();
  readonly #itemMs = new Map<JobId, number>();
  #waiting = Infinity;
  #idleSince: number | undefined;
  #lastShedAt = -Infinity;

  constructor(
    private readonly context: ServiceContext<typeof schedulerContract>,
    private readonly host: WorkShedderHost<T>,
  ) {}

  setRunning(running: readonly Running[]): void {
    this.#running = new Map(running.map((one) => [one.record, one]));
    const now = this.context.platform.clock.now();
    for (const { record, phase } of running)
      if (phase === 'running' && !this.#runningSince.has(record))
        this.#runningSince.set(record, now);
    for (const record of this.#runningSince.keys())
      if (!this.#running.has(record)) this.#runningSince.delete(record);
  }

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

  hasBegun(record: RecordId): boolean {
    return this.#runningSince.has(record);
  }

  /** Whether every core is in a long run, so that a part behind them would be shed. */
  get isBlocked(): boolean {
    return this.#busyMs(this.context.platform.clock.now()) >= shedMsMin;
  }

  /** How long the part has had a core; undefined if it has none yet. */
  ranMs(record: RecordId): number | undefined {
    const since = this.#runningSince.get(record);
    return since === undefined ? undefined : this.context.platform.clock.now() - since;
  }

  /** The item that the part is at. */
  currentItem(record: RecordId): number | undefined {
    return this.#running.get(record)?.item;
  }

  /** Releases the part that runs this item. Returns false if there is none. */
  releasePartOf(job: JobId, item: number): boolean {
    const runsIt = ({ phase, runnable, ...one }: T) =>
      one.job.id === job &&
      phase === 'running' &&
      runnable?.some(({ range: [first, end] }) => first <= item && item < end);
    const part = [...this.host.claimedParts()].find(runsIt);
    if (part === undefined || !this.hasBegun(part.claim.record)) return false;
    this.host.release([part]);
    return true;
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
    const sheddable = [...this.host.claimedParts()].filter(
      (one) => one.phase === 'running' && !one.stopping && one.shedding === undefined,
    );
    const held = sheddable.flatMap((one) => this.#progressOf(one, now) ?? []);
    const plan = planShedding({
      now,
      waiting: this.#waiting,
      idleHere,
      idleElsewhere,
      idleSince: this.#idleSince,
      rank,
      lastShedAt: this.#lastShedAt,
      rttMs: medianRttMs(this.host.members()),
      busyMs: this.#busyMs(now),
      held,
    });
    if (plan === undefined) return;
    this.#lastShedAt = now;
    switch (plan.kind) {
      case 'whole':
        return this.host.release(
          sheddable.filter(({ claim }) => plan.records.includes(claim.record)),
        );
      case 'tail': {
        const one = sheddable.find(({ claim }) => claim.record === plan.record)!;
        one.shedding = this.#shedTail(one, plan.keep, plan.partCount).finally(
          () => (one.shedding = undefined),
        );
      }
    }
  }

  #idleWorkers(): { idleHere: number; idleElsewhere: number; rank: number } {
    let idleElsewhere = 0;
    const busy = [this.context.self.peer];
    for (const { peer, status, offer } of this.host.members()) {
      if (peer === this.context.self.peer || status !== 'alive' || offer === null) continue;
      const { workersAllowed, claimed } = offer.sandbox;
      idleElsewhere += Math.max(0, workersAllowed - claimed);
      if (claimed > 0) busy.push(peer);
    }
    const claimedParts = [...this.host.claimedParts()].filter(
      ({ phase }) => phase === 'running',
    ).length;
    const rank = rendezvousRank('gift', this.context.self.peer, busy);
    return { idleHere: Math.max(0, this.host.allowed() - claimedParts), idleElsewhere, rank };
  }

  #busyMs(now: number): number {
    const starts = [...this.#runningSince.values()];
    return starts.length < Math.max(1, this.host.allowed()) ? 0 : now - Math.max(...starts);
  }

  #progressOf(one: T, now: number): PartProgress | undefined {
    const run = this.#running.get(one.claim.record);
    if (run === undefined || one.runnable === undefined) return undefined;
    const { record, finished, items } = run;
    const since = this.#runningSince.get(record);
    const measuredMs = this.#itemMs.get(one.job.id) ?? 0;
    if (since === undefined)
      return {
        record,
        begun: false,
        finished: 0,
        items,
        itemMs: measuredMs || this.#firstItemMs(run.job, now),
      };
    const itemMs = finished > 0 ? (now - since) / finished : Math.max(now - since, measuredMs);
    return { record, begun: true, finished, items, itemMs };
  }

  /**
   * Before any item has finished, the longest-running one gives a lower bound for the item time.
   */
  #firstItemMs(job: JobId, now: number): number {
    const first = [...this.#running.values()].filter(
      (run) => run.job === job && run.finished === 0,
    );
    return Math.max(0, ...first.map(({ record }) => now - (this.#runningSince.get(record) ?? now)));
  }

  async #shedTail(one: T, keep: number, partCount: number): Promise<void> {
    const ranges = one.runnable!.map(({ range }) => range);
    const { record } = one.claim;
    const reply = await this.context.ask(executorContract, 'runs', 'update', {
      record,
      end: endAfter(ranges, keep),
    });
    if (!reply.ok) return;
    const { end } = reply.value.body;
    const until = one.shedFrom ?? ranges.at(-1)![1];
    one.shortenedTo = end;
    if (end >= until) return;
    if (await this.append(one.job.id, spansBefore(spansFrom(one.runnable!, end), until), partCount))
      one.shedFrom = end;
  }

  /** Appends parts for these items. Returns false unless all were appended. */
  async append(job: JobId, items: readonly RoundRange[], count: number): Promise<boolean> {
    for (const [round, ranges] of splitIntoParts(items, count)) {
      const reply = await this.context.ask(
        queueContract,
        'records',
        'create',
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
