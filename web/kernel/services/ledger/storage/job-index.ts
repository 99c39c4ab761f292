// The jobs that this tab holds, with the digests and quotas that every change keeps in step.
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { JobLog, xorInto } from './job-log.ts';
import { LedgerQuotas } from './ledger-quotas.ts';
import type { HeldJob } from './archived-job.ts';
import type { JobSelection } from '../../../../protocol/contracts/ledger.ts';

export class JobIndex {
  readonly quotas = new LedgerQuotas();
  readonly #held = new Map<JobId, HeldJob>();
  /** Those that are in memory. */
  readonly #logs = new Map<JobId, JobLog>();
  /** XOR of the ids of all jobs and events. */
  readonly #digest = new Uint8Array(32);
  #sorted: JobId[] | undefined;
  #changes = 0;

  /** The job's log, if it is in memory. */
  get(job: JobId): JobLog | undefined {
    return this.#logs.get(job);
  }

  held(job: JobId): HeldJob | undefined {
    return this.#held.get(job);
  }

  /** False once the log has been dropped, archived or replaced. */
  isCurrent(log: JobLog): boolean {
    return this.#logs.get(log.id) === log;
  }

  /** Jobs and shards, whether archived or not. */
  all(): HeldJob[] {
    return [...this.#held.values()];
  }

  /** The jobs and shards in memory. */
  allLogs(): JobLog[] {
    return [...this.#logs.values()];
  }

  get size(): number {
    return this.#held.size;
  }

  /** The jobs in memory, without the logs of their shards. */
  *logs(): Iterable<JobLog> {
    for (const log of this.#logs.values()) if (log.scope === undefined) yield log;
  }

  /** Jobs, whether archived or not. */
  select({ job, submitter, unfinished }: JobSelection = {}): HeldJob[] {
    const among: HeldJob[] =
      job === undefined
        ? [...(unfinished ? this.#logs : this.#held).values()]
        : [this.#held.get(job) ?? []].flat();
    return among.filter(
      (held) =>
        held.scope === undefined &&
        (submitter === undefined || held.manifest.submitter === submitter) &&
        !(unfinished && held.ended),
    );
  }

  /** The finished jobs in memory, the most recently used first. */
  finishedLogs(): JobLog[] {
    return [...this.logs()]
      .filter(({ ended, denial }) => ended && denial === undefined)
      .toSorted((a, b) => b.usedAt - a.usedAt || b.latestAt - a.latestAt);
  }

  /** A digest of all jobs and events: equal stores have equal digests. */
  get digest(): string {
    return hexOf(this.#digest);
  }

  /** The same for the unfinished jobs and their shards. */
  get unfinishedDigest(): string {
    const digest = new Uint8Array(32);
    for (const log of this.#logs.values()) if (isUnfinished(log)) toggleIn(digest, log);
    return hexOf(digest);
  }

  /** Increases with every change. */
  get changes(): number {
    return this.#changes;
  }

  /** Jobs whose ids come after `after` and up to `until` (null: no limit), in ascending order. */
  between(after: JobId | null, until: JobId | null): HeldJob[] {
    return this.#scan(
      (id) => after === null || id > after,
      (id) => until === null || id <= until,
    );
  }

  /** Jobs whose ids begin with `prefix`, in ascending order. */
  withPrefix(prefix: string): HeldJob[] {
    return this.#scan(
      (id) => id >= prefix,
      (id) => id.startsWith(prefix),
    );
  }

  /** Adds, replaces or removes a job. */
  put(id: JobId, job: HeldJob | undefined): void {
    const before = this.#held.get(id);
    if (before !== undefined) {
      toggleIn(this.#digest, before);
      this.quotas.count(before, -1);
    }
    if (job === undefined) this.#held.delete(id);
    else {
      this.#held.set(id, job);
      toggleIn(this.#digest, job);
      this.quotas.count(job, 1);
    }
    if (job instanceof JobLog) this.#logs.set(id, job);
    else this.#logs.delete(id);
    if (before === undefined || job === undefined) this.#sorted = undefined;
    this.#changes++;
  }

  /** Runs `change` and updates the digest. */
  track<T>(log: JobLog, change: () => T): T {
    if (!this.isCurrent(log)) return change();
    toggleIn(this.#digest, log);
    const result = change();
    toggleIn(this.#digest, log);
    this.#changes++;
    return result;
  }

  /**
   * Jobs from the first id that satisfies `hasStarted`, while ids are `within`. Denied jobs are
   * hidden from peers, so they are skipped.
   */
  #scan(hasStarted: (id: JobId) => boolean, within: (id: JobId) => boolean): HeldJob[] {
    this.#sorted ??= [...this.#held.keys()].toSorted();
    let low = 0;
    let high = this.#sorted.length;
    while (low < high) {
      const middle = (low + high) >> 1;
      if (hasStarted(this.#sorted[middle]!)) high = middle;
      else low = middle + 1;
    }
    const logs: HeldJob[] = [];
    for (let i = low; i < this.#sorted.length; i++) {
      const id = this.#sorted[i]!;
      if (!within(id)) break;
      const log = this.#held.get(id)!;
      if (log.denial === undefined) logs.push(log);
    }
    return logs;
  }
}

export const isUnfinished = (job: HeldJob): boolean => job.scope !== undefined || !job.ended;

/** Adds a job to a digest, or removes it. A denied job is hidden from peers. */
function toggleIn(digest: Uint8Array, job: HeldJob): void {
  if (job.denial !== undefined) return;
  xorInto(digest, job.idBytes);
  xorInto(digest, job.digestBytes);
}
