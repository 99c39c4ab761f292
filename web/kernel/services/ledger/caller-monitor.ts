// Pauses an attached job while its caller sends no heartbeats (rule 18). Each tab decides that by
// itself, and nothing is written, so the job continues when the caller wakes up.
import type { JobId } from '../../../lib/ids.ts';
import { callerHeartbeatMs } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { JobLog } from './storage/job-log.ts';

/**
 * A job pauses after this many checks without a heartbeat. Counting checks, rather than time, keeps
 * this machine's own sleep from pausing a job.
 */
const missesMax = 5;

export interface CallerMonitorDeps {
  readonly clock: Clock;
  /** Asks other stores for the job's heartbeats, now and in future. */
  follow(job: JobId): void;
  onPaused(log: JobLog): void;
}

export class CallerMonitor {
  /** Each attached job's latest heartbeat. `sentAt` is by the caller's clock. */
  readonly #latest = new Map<JobLog, { readonly sentAt: number; misses: number }>();
  readonly #timer: Timer;

  constructor(private readonly deps: CallerMonitorDeps) {
    this.#timer = new Timer(deps.clock, () => this.#check());
  }

  /** Notes a job's heartbeat. Call it after each change of a job, before it is published. */
  observe(log: JobLog): void {
    const { release } = log;
    const latest = this.#latest.get(log);
    if (release?.attached !== true || log.ended) {
      this.#latest.delete(log);
      log.isCallerAway = false;
    } else if (release.at !== latest?.sentAt) {
      // A tab that has just been opened counts the checks that others have made since the heartbeat.
      // If a clock is merely wrong, the next heartbeat corrects this.
      const misses = latest === undefined ? this.#checksSince(release.at) : 0;
      log.isCallerAway = misses >= missesMax;
      if (misses >= missesMax - 1) this.deps.follow(log.id);
      this.#latest.set(log, { sentAt: release.at, misses });
      this.#timer.start(callerHeartbeatMs);
    }
  }

  drop(job: JobId): void {
    for (const log of this.#latest.keys()) if (log.id === job) this.#latest.delete(log);
  }

  #checksSince(sentAt: number): number {
    const { clock } = this.deps;
    const ageMs = (clock.earliestWall?.() ?? clock.wall()) - sentAt;
    return Math.max(0, Math.floor(ageMs / callerHeartbeatMs));
  }

  #check(): void {
    for (const [log, latest] of this.#latest) {
      if (log.isCallerAway) continue;
      this.#timer.start(callerHeartbeatMs);
      // A tab that stores nothing gets heartbeats only from a caller in its own group.
      if (++latest.misses === missesMax - 1) this.deps.follow(log.id);
      if (latest.misses < missesMax) continue;
      log.isCallerAway = true;
      this.deps.onPaused(log);
    }
  }
}
