// Reads a job's timeline from the ledger, incrementally. Only the view by donor fetches bundles,
// and only the latest.
import { extentOf, type Interval } from '../../data/timing/intervals.ts';
import { bundlesMax, isAtRest, JobRecords } from '../../data/timing/job-records.ts';
import { inheritedMs } from '../../data/timing/predecessors.ts';
import { timeAccountOf } from '../../data/timing/time-account.ts';
import type { JobId } from '../../lib/ids.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { quorumOf } from '../../protocol/jobs/job-manifest.ts';
import type { Range } from '../../protocol/schemas.ts';
import type { Bus } from '../../platform/service.ts';
import {
  leaseTasks,
  partTasks,
  segmentTask,
  serialMs,
  markStragglers,
  tasksSince,
  type Task,
} from './timeline-tasks.ts';

const tasksMax = 24_000;
/** Bundles arrive in steps, so that the timeline fills meanwhile. */
const fetchesPerRead = 24;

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
  /** No further task can appear. */
  readonly isComplete: boolean;
}

/** A rerun's events number its items from 0, and its page by the original job. */
export type ReadNumbering = (bus: Bus, job: JobSummary) => Promise<(range: Range) => Range>;

export class TimelineReader {
  readonly #records: JobRecords;
  #renumber: ((range: Range) => Range) | undefined;
  #complete: { readonly key: string; readonly timeline: Timeline } | undefined;

  constructor(
    private readonly bus: Bus,
    job: JobId,
    private readonly readNumbering: ReadNumbering,
  ) {
    this.#records = new JobRecords(bus, job);
  }

  async read(summary: JobSummary, view: TimelineView): Promise<Timeline> {
    const key = JSON.stringify([summary.events, summary.state, view]);
    if (this.#complete?.key === key) return this.#complete.timeline;
    await this.#records.catchUp();
    const timeline = await this.#build(summary, view);
    if (timeline.isComplete) this.#complete = { key, timeline };
    return timeline;
  }

  async #build(summary: JobSummary, view: TimelineView): Promise<Timeline> {
    const { createdAt, home } = summary.manifest;
    const records = this.#records;
    const bounds = records.boundsOf(summary);
    const directParts = records.directParts(summary);
    const direct = partTasks(directParts);
    const leases = leaseTasks(records.leaseChanges, bounds);
    const lastResultAt = extentOf([...direct, ...leases.filter(({ delivery }) => delivery)]).end;
    const decided = summary.committed + summary.failed;
    const isOver = isAtRest(summary);
    const end = isOver ? Math.max(lastResultAt, createdAt + 1) : bounds.end;
    // The end of a job closes its leases without an event.
    const leased = leases.map((task): Task =>
      isOver && task.state === 'running'
        ? { ...task, state: 'revoked', end: Math.max(task.start, end) }
        : task,
    );
    const ofGroups = [...direct.map((task) => ({ ...task, lane: home })), ...leased];
    const withInherited = partTasks(
      directParts.map((part) => ({ ...part, tookMs: part.tookMs + inheritedMs(part, createdAt) })),
    );
    const copies = quorumOf(summary.manifest);
    const by = leased.length > 0 ? view.by : 'donor';
    const isShown = (group: string) => view.by === 'group' || (view.group ?? group) === group;
    const deliveries =
      by === 'group'
        ? []
        : inOrderOfEnd(leased.filter(({ delivery, lane }) => delivery && isShown(lane)));
    const { parts, missing: loading } = await records.deliveredParts(
      deliveries
        .slice(-bundlesMax)
        .map(({ delivery, end }) => ({ event: delivery!.event, start: delivery!.leasedAt, end })),
      fetchesPerRead,
    );
    const history =
      by === 'group'
        ? undefined
        : records.historyOf(summary, [...(isShown(home) ? directParts : []), ...parts]);
    const tasks = inOrderOfEnd(
      history ? timeAccountOf(history).segments.map(segmentTask) : ofGroups,
    );
    // Work that is left out must not look like idle time, so the axis begins after it.
    const start = Math.min(
      end - 1,
      Math.max(
        history?.bounds.start ?? createdAt,
        deliveries.at(-bundlesMax - 1)?.end ?? 0,
        tasks.at(-tasksMax - 1)?.end ?? 0,
      ),
    );
    const renumber = (this.#renumber ??= await this.readNumbering(this.bus, summary));
    const shown = tasksSince(markStragglers(tasks.slice(-tasksMax), copies), start);
    return {
      by,
      axis: { start, end: Math.max(end, tasks.at(-1)?.end ?? end) },
      tasks: shown.map((task) => ({ ...task, range: task.range && renumber(task.range) })),
      groups: leased.length === 0 ? [] : [...new Set(ofGroups.map(({ lane }) => lane))],
      serialMs: serialMs([...withInherited, ...leased], decided, copies),
      elapsedMs: end - createdAt,
      loading,
      isComplete: isOver && loading === 0,
    };
  }
}

const inOrderOfEnd = (tasks: readonly Task[]): Task[] => tasks.toSorted((a, b) => a.end - b.end);
