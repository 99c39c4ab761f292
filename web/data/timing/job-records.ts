// Reads what a job's ledger says about time, incrementally. Cursors into the ledger do not survive a
// restart of the kernel.
import type { EventId, JobId } from '../../lib/ids.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { unwrap } from '../../lib/outcome.ts';
import type { LeaseChange } from '../../protocol/contracts/ledger-shards.ts';
import {
  ledgerContract,
  type ComputedPart,
  type JobSummary,
  type Milestone,
} from '../../protocol/contracts/ledger.ts';
import { isVoted } from '../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../platform/service.ts';
import type { JobHistory } from './donor-reports.ts';
import { alignedParts, type Interval } from './intervals.ts';
import { undecidedCount } from '../../protocol/jobs/item-counts.ts';

/** How many bundles one reader holds. */
export const bundlesMax = 96;
/** An account of more would stall the page. */
const partsMax = 12_000;
const concurrency = 6;
const fetchTimeoutMs = 5_000;

/** From the lease to the delivery. */
export interface DeliveryTimes extends Interval {
  readonly event: EventId;
}

const isDecided = (job: JobSummary) => undecidedCount(job) <= 0;
/** No donor has work, although an open job may get more. */
export const isAtRest = (job: JobSummary): boolean => hasEnded(job) || isDecided(job);

export class JobRecords {
  readonly #parts: Pages<ComputedPart> = { values: [], next: 0 };
  readonly #changes: Pages<LeaseChange> = { values: [], next: 0 };
  readonly #milestones: Pages<Milestone> = { values: [], next: 0 };
  #bundles = new Map<EventId, { parts?: ComputedPart[]; attempts: number }>();
  #now = 0;

  constructor(
    private readonly bus: Bus,
    private readonly job: JobId,
  ) {}

  get leaseChanges(): readonly LeaseChange[] {
    return this.#changes.values;
  }

  /** From the submission until the last `catchUp`. */
  boundsOf({ manifest: { createdAt } }: JobSummary): Interval {
    return { start: createdAt, end: Math.max(this.#now, createdAt + 1) };
  }

  /** The parts that were not computed in a shard. */
  directParts(summary: JobSummary): ComputedPart[] {
    return alignedParts(this.#parts.values, this.boundsOf(summary));
  }

  /** With too many parts, it begins after the earliest ones. */
  historyOf(summary: JobSummary, parts: readonly ComputedPart[]): JobHistory {
    const { start, end } = this.boundsOf(summary);
    // Two deliveries of a shard may hold the same part.
    const distinct = new Map(parts.map((part) => [part.event, part]));
    const inOrder = [...distinct.values()].toSorted((a, b) => a.at - b.at);
    return {
      bounds: { start: inOrder.at(-partsMax - 1)?.at ?? start, end },
      parts: inOrder.slice(-partsMax),
      milestones: this.#milestones.values,
      isChecked: isVoted(summary.manifest),
      isDecided: isDecided(summary),
    };
  }

  /** @throws FaultError */
  async catchUp(): Promise<void> {
    const { bus, job } = this;
    await readPages(this.#parts, async (from) => {
      const { parts, next } = unwrap(
        await bus.ask(ledgerContract.listComputedParts, { job, from }),
      ).body;
      return { values: parts, next };
    });
    await readPages(this.#milestones, async (from) => {
      const { milestones, next } = unwrap(
        await bus.ask(ledgerContract.listMilestones, { job, from }),
      ).body;
      return { values: milestones, next };
    });
    await readPages(this.#changes, async (from) => {
      const { changes, next, now } = unwrap(
        await bus.ask(ledgerContract.listLeaseChanges, { job, from }),
      ).body;
      this.#now = now;
      return { values: changes, next };
    });
  }

  /**
   * Fetches up to `fetchesMax` more of these deliveries, and evicts all others. `missing` counts those
   * that have not arrived.
   */
  async deliveredParts(
    deliveries: readonly DeliveryTimes[],
    fetchesMax: number,
  ): Promise<{ parts: ComputedPart[]; missing: number }> {
    const requested = deliveries.map((delivery) => ({
      delivery,
      entry: this.#bundles.get(delivery.event) ?? { attempts: 0 },
    }));
    this.#bundles = new Map(requested.map(({ delivery, entry }) => [delivery.event, entry]));
    const missing = () => requested.filter(({ entry }) => entry.parts === undefined);
    const queue = missing()
      .toSorted((a, b) => a.entry.attempts - b.entry.attempts)
      .slice(0, fetchesMax)
      .values();
    const work = async () => {
      for (const { delivery, entry } of queue) {
        entry.attempts++;
        const reply = await this.bus.ask(
          ledgerContract.readDelivery,
          { job: this.job, event: delivery.event },
          { timeoutMs: fetchTimeoutMs },
        );
        if (!reply.ok) return;
        entry.parts = alignedParts(reply.value.body.parts, delivery);
      }
    };
    await Promise.all(Array.from({ length: concurrency }, work));
    return {
      parts: requested.flatMap(({ entry }) => entry.parts ?? []),
      missing: missing().length,
    };
  }
}

interface Pages<T> {
  readonly values: T[];
  next: number;
}

async function readPages<T>(
  read: Pages<T>,
  pageAt: (from: number) => Promise<Pages<T>>,
): Promise<void> {
  for (let from = -1; from !== read.next;) {
    from = read.next;
    const { values, next } = await pageAt(from);
    // A concurrent call has read this page.
    if (from !== read.next) continue;
    read.values.push(...values);
    read.next = next;
  }
}
