// Derives what a job's owner should hear of, for a tab and for a store node: that the job has
// ended, or has stalled. The stall monitor finds the cause of a wait; this decides when it is news.
import { describeActivity } from '../../data/text/describe-activity.ts';
import { count, plural } from '../../data/text/format.ts';
import { backoffMs } from '../../lib/async/backoff.ts';
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import type { JobActivity } from '../../protocol/jobs/activity.ts';
import { doneCount, totalCount, type ItemCounts } from '../../protocol/jobs/item-counts.ts';
import { hasEnded } from '../../protocol/jobs/terminal-states.ts';
import { jobsMax } from '../../protocol/limits.ts';
import type { JobSummary } from '../../protocol/contracts/ledger.ts';
import { constraintsOf } from '../../protocol/donors/job-exclusions.ts';

/** Each further stall of a job must last twice as long, because some donors come and go all day. */
const stallMs = { first: 60_000, max: 3_600_000 };
/** The ledger may list an ended job again, so more are remembered than it can list. */
const rememberedMax = 2 * jobsMax;

const headlines = {
  done: 'is done',
  failed: 'has failed',
  cancelled: 'was cancelled',
  stalled: 'has stalled',
  resumed: 'is running again',
};

export interface JobAlert {
  readonly kind: keyof typeof headlines;
  readonly job: JobSummary;
  readonly activity: JobActivity;
}

export interface AlertSource {
  /** Returns the activity of the job's handle, which alone knows why donors do not run it. */
  activityOf(job: JobSummary): JobActivity;
  /** Says whether a job that had already ended when it was first seen is reported. */
  isEndNews(job: JobSummary): boolean;
}

type Seen = 'ended' | Unfinished;
interface Unfinished {
  decided: number;
  waitingSince: number | undefined;
  stalls: number;
  isReported: boolean;
}

export class JobAlerts {
  readonly #seen = new Map<string, Seen>();

  constructor(private readonly source: AlertSource) {}

  /** Returns what is new since the last call. A stall shows only if calls go on while it lasts. */
  observe(jobs: readonly JobSummary[], nowMs: number): JobAlert[] {
    // A partial or loading copy looks queued, even if its job ended long ago.
    const alerts = jobs
      .filter(({ partial, isLoading }) => !partial && !isLoading)
      .flatMap((job) => (hasEnded(job) ? this.#ended(job) : this.#unfinished(job, nowMs)) ?? []);
    evictOldest(this.#seen, rememberedMax);
    return alerts;
  }

  #ended(job: JobSummary): JobAlert | undefined {
    const before = this.#seen.get(job.id);
    this.#remember(job, 'ended');
    const isNews = before === undefined ? this.source.isEndNews(job) : before !== 'ended';
    const kind = job.state as 'done' | 'failed' | 'cancelled';
    return isNews ? { kind, job, activity: job.activity } : undefined;
  }

  #unfinished(job: JobSummary, nowMs: number): JobAlert | undefined {
    const [before, decided] = [this.#seen.get(job.id), job.committed + job.failed];
    const seen: Unfinished =
      typeof before === 'object'
        ? before
        : { decided, waitingSince: undefined, stalls: 0, isReported: false };
    this.#remember(job, seen);
    const activity = this.source.activityOf(job);
    if (decided !== seen.decided) {
      const wasReported = seen.isReported;
      this.#remember(job, { ...seen, decided, waitingSince: undefined, isReported: false });
      return wasReported ? { kind: 'resumed', job, activity } : undefined;
    }
    seen.waitingSince = isStuck(job, activity) ? (seen.waitingSince ?? nowMs) : undefined;
    const waitedMs = nowMs - (seen.waitingSince ?? nowMs);
    if (seen.isReported || waitedMs < backoffMs(seen.stalls + 1, stallMs.first, stallMs.max))
      return undefined;
    this.#remember(job, { ...seen, stalls: seen.stalls + 1, isReported: true });
    return { kind: 'stalled', job, activity };
  }

  /** Moves the job to the end, so that a job of months outlasts the short ones after it. */
  #remember({ id }: JobSummary, seen: Seen): void {
    this.#seen.delete(id);
    this.#seen.set(id, seen);
  }
}

const busyElsewhere = constraintsOf(['other-jobs'])[0]!.words;

/** A job that is paused, or waits for its turn behind other jobs, needs nobody's help. */
const isStuck = ({ state }: JobSummary, activity: JobActivity): boolean =>
  state !== 'paused' &&
  activity.kind === 'waiting' &&
  !(activity.cause === 'unclaimed' && activity.constraints.includes(busyElsewhere));

/** Returns the words that follow the job's name, such as 'has stalled'. */
export const headlineOf = (kind: JobAlert['kind']): string => headlines[kind];

/** The text may contain a job's or a donor's words, such as an error. */
export function describeAlert(
  { job, activity }: JobAlert,
  counts: ItemCounts,
  detail = counts.failed > 0 ? `${plural(counts.failed, 'item')} failed` : '',
): string {
  const progress = hasEnded(job)
    ? `${plural(doneCount(counts), 'result')}${detail && `, ${detail}`}.`
    : `${count(doneCount(counts))} of ${plural(totalCount(counts), 'item')} done.`;
  return `${progress} ${describeActivity(activity)}`.trim();
}
