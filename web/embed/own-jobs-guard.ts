// Restricts an embedding page to the jobs of its own identity. Other jobs appear not to exist.
import { hasEnded } from '../kernel/lib/jobs/terminal-states.ts';
import { LullError } from '../sdk/errors.ts';
import type { JobKey } from '../sdk/remote/port-protocol.ts';
import type { Job, Lull } from '../sdk/types.ts';
import type { MirroredJob } from './state-mirror.ts';

export class OwnJobs {
  /** Jobs started over this connection, by the page's key. */
  readonly #started = new Map<number, Job>();
  readonly #keys = new WeakMap<Job, number>();
  /** Mirrored until they have ended, even before the ledger lists them or after it drops them. */
  #unfinished = new Set<Job>();

  /** Jobs of other identities that were found by their id. */
  readonly #foreign = new Set<Job>();

  constructor(
    private readonly lull: Lull,
    private readonly readsAnyJob: boolean,
  ) {}

  has(key: number): boolean {
    return this.#started.has(key);
  }

  started(key: number, job: Job): void {
    this.#started.set(key, job);
    this.#keys.set(job, key);
    this.#unfinished.add(job);
  }

  forget(key: number): void {
    this.#unfinished.delete(this.#started.get(key)!);
    this.#started.delete(key);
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
    return { job, key: this.#keys.get(job) ?? null };
  }

  all(): MirroredJob[] {
    const jobs = [...new Set([...this.lull.jobs(), ...this.#unfinished, ...this.#foreign])];
    this.#unfinished = new Set(jobs.filter((job) => !hasEnded(job)));
    return jobs.map((job) => this.mirrored(job));
  }
}
