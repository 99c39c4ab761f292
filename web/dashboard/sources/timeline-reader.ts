// Reads a job's timeline from the ledger, incrementally. Only the view by donor fetches bundles,
// and only the latest.
import type { EventId, JobId } from '../../kernel/lib/ids.ts';
import { hasEnded } from '../../kernel/lib/jobs/terminal-states.ts';
import { unwrap } from '../../kernel/lib/outcome.ts';
import type { LeaseChange } from '../../kernel/protocol/contracts/ledger-shards.ts';
import { ledgerClient } from '../../kernel/clients/ledger.ts';
import type { ComputedPart, JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { quorumOf } from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Range } from '../../kernel/protocol/schemas.ts';
import type { Bus } from '../../kernel/service.ts';
import {
  extentOf,
  leaseTasks,
  partTasks,
  serialMs,
  markStragglers,
  tasksSince,
  type Interval,
  type Task,
} from './timeline-tasks.ts';

const bundlesMax = 96;
const tasksMax = 12_000;
const concurrency = 6;
const fetchTimeoutMs = 5_000;

/** Groups, all donors, or the donors of one group. */
export type TimelineView =
  | { readonly by: 'group' }
  | { readonly by: 'donor'; readonly group?: string };

export interface Timeline {
  readonly by: TimelineView['by'];
  readonly axis: Interval;
  readonly tasks: readonly Task[];
  /** Empty unless the job is sharded. */
  readonly groups: readonly string[];
  readonly serialMs: number;
  /** Bundles of this view that have not arrived. */
  readonly loading: number;
  /** Since the submission. The axis is shorter if there are too many tasks to draw. */
  readonly elapsedMs: number;
  /** No further task can appear, so every gap is idle time. */
  readonly isComplete: boolean;
}

/** A rerun's events number its items from 0, and its page by the original job. */
export type ReadNumbering = (bus: Bus, job: JobSummary) => Promise<(range: Range) => Range>;

export class TimelineReader {
  readonly #parts = { values: [] as ComputedPart[], next: 0 };
  readonly #changes = { values: [] as LeaseChange[], next: 0 };
  #bundles = new Map<EventId, { tasks?: Task[]; attempts: number }>();
  #now = 0;
  #renumber: ((range: Range) => Range) | undefined;
  #complete: { readonly key: string; readonly timeline: Timeline } | undefined;

  constructor(
    private readonly bus: Bus,
    private readonly job: JobId,
    private readonly readNumbering: ReadNumbering,
  ) {}

  async read(summary: JobSummary, view: TimelineView): Promise<Timeline> {
    const key = JSON.stringify([summary.events, summary.state, view]);
    if (this.#complete?.key === key) return this.#complete.timeline;
    await this.#catchUp();
    const timeline = await this.#build(summary, view);
    if (timeline.isComplete) this.#complete = { key, timeline };
    return timeline;
  }

  async #build(summary: JobSummary, view: TimelineView): Promise<Timeline> {
    const { createdAt, home } = summary.manifest;
    const bounds = { start: createdAt, end: Math.max(this.#now, createdAt + 1) };
    const direct = partTasks(this.#parts.values, bounds);
    const leases = leaseTasks(this.#changes.values, bounds);
    const lastResultAt = extentOf([...direct, ...leases.filter(({ delivery }) => delivery)]).end;
    const decided = summary.committed + summary.failed;
    const isAtRest = hasEnded(summary) || decided >= summary.items;
    const end = isAtRest ? Math.max(lastResultAt, createdAt + 1) : bounds.end;
    // The end of a job closes its leases without an event.
    const leased = leases.map((task): Task =>
      isAtRest && task.state === 'running'
        ? { ...task, state: 'revoked', end: Math.max(task.start, end) }
        : task,
    );
    const ofGroups = [...direct.map((task) => ({ ...task, lane: home })), ...leased];
    const copies = quorumOf(summary.manifest);
    const by = leased.length > 0 ? view.by : 'donor';
    const isShown = (group: string) => view.by === 'group' || (view.group ?? group) === group;
    const deliveries =
      by === 'group'
        ? []
        : inOrderOfEnd(leased.filter(({ delivery, lane }) => delivery && isShown(lane)));
    const bundles = await this.#fetch(deliveries.slice(-bundlesMax));
    const loading = bundles.filter((bundle) => bundle === undefined).length;
    const tasks = inOrderOfEnd(
      by === 'group'
        ? ofGroups
        : [...(isShown(home) ? direct : []), ...bundles.flatMap((bundle) => bundle ?? [])],
    );
    // Work that is left out must not look like idle time, so the axis begins after it.
    const start = Math.min(
      end - 1,
      Math.max(
        createdAt,
        deliveries.at(-bundlesMax - 1)?.end ?? 0,
        tasks.at(-tasksMax - 1)?.end ?? 0,
      ),
    );
    const renumber = (this.#renumber ??= await this.readNumbering(this.bus, summary));
    const shown = tasksSince(markStragglers(tasks.slice(-tasksMax), copies), start);
    return {
      by,
      axis: { start, end },
      tasks: shown.map((task) => ({ ...task, range: renumber(task.range) })),
      groups: leased.length === 0 ? [] : [...new Set(ofGroups.map(({ lane }) => lane))],
      serialMs: serialMs(ofGroups, decided, copies),
      elapsedMs: end - createdAt,
      loading,
      isComplete: isAtRest && loading === 0,
    };
  }

  async #catchUp(): Promise<void> {
    const { bus, job } = this;
    await readPages(this.#parts, async (from) => {
      const { parts, next } = unwrap(await ledgerClient.listComputedParts(bus, { job, from })).body;
      return { values: parts, next };
    });
    await readPages(this.#changes, async (from) => {
      const { changes, next, now } = unwrap(
        await ledgerClient.listLeaseChanges(bus, { job, from }),
      ).body;
      this.#now = now;
      return { values: changes, next };
    });
  }

  /** Fetches a few more of these deliveries, and evicts all others. */
  async #fetch(deliveries: readonly Task[]): Promise<(Task[] | undefined)[]> {
    const requested = deliveries.map(({ delivery, end }) => ({
      ...delivery!,
      end,
      entry: this.#bundles.get(delivery!.event) ?? { attempts: 0 },
    }));
    this.#bundles = new Map(requested.map(({ event, entry }) => [event, entry]));
    const missing = requested
      .filter(({ entry }) => entry.tasks === undefined)
      .toSorted((a, b) => a.entry.attempts - b.entry.attempts);
    const queue = missing.slice(0, 4 * concurrency).values();
    const work = async () => {
      for (const { event, leasedAt, end, entry } of queue) {
        entry.attempts++;
        const reply = await ledgerClient.readDelivery(
          this.bus,
          { job: this.job, event },
          { timeoutMs: fetchTimeoutMs },
        );
        if (!reply.ok) return;
        entry.tasks = partTasks(reply.value.body.parts, { start: leasedAt, end });
      }
    };
    await Promise.all(Array.from({ length: concurrency }, work));
    return requested.map(({ entry }) => entry.tasks);
  }
}

const inOrderOfEnd = (tasks: readonly Task[]): Task[] => tasks.toSorted((a, b) => a.end - b.end);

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
