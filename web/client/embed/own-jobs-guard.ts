// Restricts an embedding page to the jobs of its own identity. Other jobs appear not to exist.
import { LullError } from '../sdk/errors.ts';
import type { JobKey } from '../sdk/remote/port-protocol.ts';
import type { Job } from '../api/types.ts';
import type { MirroredJob } from './state-mirror.ts';
import { jobFeed, type LocalLull } from '../sdk/jobs/job-feed.ts';

/** So many removed jobs can still say why they are gone. Older ones are simply not found. */
const removedMax = 256;

export class OwnJobs {
  /** Jobs started over this connection, by the page's key. */
  readonly #started = new Map<number, Job>();
  readonly #keys = new WeakMap<Job, number>();
  /** Keys of jobs that are no longer listed, the oldest first. */
  readonly #removed = new Set<number>();

  /** Jobs of other identities that were found by their id. */
  readonly #foreign = new WeakSet<Job>();

  constructor(
    private readonly lull: LocalLull,
    private readonly readsAnyJob: boolean,
  ) {}

  has(key: number): boolean {
    return this.#started.has(key);
  }

  started(key: number, job: Job): void {
    this.#started.set(key, job);
    this.#keys.set(job, key);
  }

  forget(key: number): void {
    this.#started.delete(key);
    this.#removed.delete(key);
  }

  /** @throws LullError 'not-found' for an unknown job or another identity's */
  of(key: JobKey): Job {
    const job = typeof key === 'number' ? this.#started.get(key) : this.lull.job(key);
    if (job === undefined || !(this.#owns(job) || this.#foreign.has(job)))
      throw new LullError(
        'not-found',
        'Job not found in this page. Use find(id) to search the network.',
      );
    return job;
  }

  /** Whether the client may use a job that it has asked for by id. */
  admit(job: Job): boolean {
    if (this.#owns(job)) return true;
    if (this.readsAnyJob) this.#foreign.add(job);
    return this.readsAnyJob;
  }

  #owns(job: Job): boolean {
    return job.submitter === this.lull.self.identity;
  }

  mirrored(job: Job): MirroredJob {
    return { job, key: this.#keys.get(job) ?? null, isListed: this.lull[jobFeed].isListed(job) };
  }

  /** Call with jobs that have changed. Returns those that the client may see. */
  update(changed: Iterable<Job>): MirroredJob[] {
    const visible = [...changed]
      .filter((job) => this.#owns(job) || this.#foreign.has(job))
      .map((job) => this.mirrored(job));
    for (const { job, key, isListed } of visible) {
      if (key === null || job.id === '') continue;
      if (isListed) this.#removed.delete(key);
      else this.#removed.add(key);
    }
    for (const key of this.#removed) {
      if (this.#removed.size <= removedMax) break;
      this.forget(key);
    }
    return visible.filter(({ job, key }) => job.id !== '' || (key !== null && this.has(key)));
  }
}
