// Remembers this tab's latest scheduling decisions about each job, to explain them to users.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { recentJobsMax } from '../../../protocol/limits.ts';
import type { Platform } from '../../../platform/ports.ts';
import {
  decisionsPerJobMax,
  type DecisionReason,
  type LoggedDecision,
  type SchedulingDecision,
} from '../../../protocol/jobs/scheduling-decisions.ts';

interface Entry extends SchedulingDecision {
  readonly at: number;
  readonly times: number;
}

/** These are made for almost every part. Each has one entry, or they would displace all others. */
const routine: ReadonlySet<DecisionReason> = new Set(['unqueued', 'free-worker', 'ahead']);

export class DecisionLog {
  readonly #entries = new Map<JobId, Entry[]>();

  constructor(private readonly platform: Pick<Platform, 'clock' | 'trace'>) {}

  add(job: JobId, decision: SchedulingDecision): void {
    const entries = this.#entries.get(job) ?? [];
    const earlier = entries.find((entry) => repeats(decision, entry));
    // A decision without items is a state, which each plan confirms.
    if (decision.range !== undefined || earlier === undefined) this.platform.trace?.(job, decision);
    const entry = { ...decision, at: this.platform.clock.now(), times: (earlier?.times ?? 0) + 1 };
    const others = entries.filter((other) => other !== earlier);
    this.#entries.delete(job);
    this.#entries.set(job, [...others, entry].slice(-decisionsPerJobMax));
    evictOldest(this.#entries, recentJobsMax);
  }

  /** Oldest first. */
  list(job: JobId): LoggedDecision[] {
    const now = this.platform.clock.now();
    return (this.#entries.get(job) ?? []).map(({ at, ...entry }) => ({
      ...entry,
      agoMs: now - at,
    }));
  }
}

const repeats = (a: SchedulingDecision, b: SchedulingDecision): boolean =>
  a.reason === b.reason &&
  (routine.has(a.reason) || (a.donor === b.donor && a.range?.join() === b.range?.join()));
