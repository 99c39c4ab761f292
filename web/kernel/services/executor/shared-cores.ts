// Shares the donor's cores between jobs and apps. Runs may not use cores that are leased to apps,
// or that are cooling down to respect the donor's share of time.
//
// An app gets the next free core, and after a grace period takes one from the youngest run, which
// is stopped. Apps and jobs alternate on the last core.
import { assert } from '../../../lib/assert.ts';
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import type { Clock } from '../../../platform/ports.ts';
import { Timer } from '../../../platform/runtime/timer.ts';

/** Most parts end sooner than this, so preemption rarely wastes work. */
const graceMs = 2_000;
const backoffJobsMax = 256;

export interface CoreSharingHost {
  /** The jobs of the runs that hold a core, oldest first. */
  running(): readonly JobId[];
  isWaiting(): boolean;
  /** Stops the youngest run. */
  preempt(): void;
  /** A core may have become free. */
  changed(): void;
}

interface LeaseRequest {
  readonly lease: number;
  readonly at: number;
  readonly grant: () => void;
}

export class SharedCores {
  #allowed = 0;
  #shareOfTime = 100;
  #requests: LeaseRequest[] = [];
  /** For each lease, the cooldown that its core still owes. */
  readonly #leases = new Map<number, number>();
  /** When each core in cooldown is free again. */
  #cooldowns: number[] = [];
  /** How often each job was preempted before it had made any progress. */
  readonly #backoff = new Map<JobId, number>();
  #isJobsTurn = false;
  readonly #timer: Timer;

  constructor(
    private readonly clock: Clock,
    private readonly runs: CoreSharingHost,
  ) {
    this.#timer = new Timer(clock, () => runs.changed());
  }

  get leased(): number {
    return this.#leases.size;
  }

  /** How many cores runs may hold now. */
  get forJobs(): number {
    return Math.max(0, this.#allowed - this.#leases.size - this.#cooldowns.length);
  }

  limit(allowed: number, shareOfTime: number): void {
    if (shareOfTime !== this.#shareOfTime) this.#cooldowns = [];
    [this.#allowed, this.#shareOfTime] = [allowed, shareOfTime];
  }

  /** Resolves when the lease is granted, or released before that. */
  acquire(lease: number): Promise<void> {
    return new Promise((grant) => {
      this.#requests.push({ lease, at: this.clock.now(), grant });
      this.runs.changed();
    });
  }

  release(lease: number): void {
    this.#requests.find((request) => request.lease === lease)?.grant();
    this.#requests = this.#requests.filter((request) => request.lease !== lease);
    this.#startCooldown(this.#leases.get(lease) ?? 0);
    if (this.#leases.delete(lease)) this.#isJobsTurn = true;
    this.runs.changed();
  }

  /** A run leaves a core that it has held for `heldMs`, of which it computed for `computedMs`. */
  vacate(computedMs: number, heldMs: number): void {
    this.#isJobsTurn = false;
    this.#startCooldown((Math.min(computedMs, heldMs) * 100) / this.#shareOfTime - heldMs);
  }

  /** Doubles the job's grace period, so that an item of any length eventually finishes. */
  backOff(job: JobId): void {
    this.#backoff.set(job, (this.#backoff.get(job) ?? 0) + 1);
    evictOldest(this.#backoff, backoffJobsMax);
  }

  /** Grants leases to waiting apps. */
  schedule(): void {
    const now = this.clock.now();
    this.#cooldowns = this.#cooldowns.filter((until) => until > now);
    let dueAt = Infinity;
    while (this.#requests.length > 0) {
      const request = this.#requests[0]!;
      const running = this.runs.running();
      const isJobsTurn = this.#isJobsTurn && running.length === 0 && this.runs.isWaiting();
      // With no core allowed an app's sandbox is dead, and it needs a lease only to notice that.
      if (this.#allowed === 0 || (running.length < this.forJobs && !isJobsTurn)) {
        this.#grant(0);
        continue;
      }
      const isLastRun = running.length === 1 && this.#cooldowns.length === 0;
      if ((isLastRun && this.#leases.size > 0) || this.#leases.size >= this.#allowed) break;
      const at =
        request.at +
        ((graceMs * 100) / this.#shareOfTime) *
          2 ** (isLastRun ? (this.#backoff.get(running[0]!) ?? 0) : 0);
      if (at > now) dueAt = at;
      else if (this.#cooldowns.length > 0 && running.length + this.#leases.size < this.#allowed) {
        this.#grant(this.#cooldowns.shift()! - now);
        continue;
      } else if (running.length > 0) this.runs.preempt();
      break;
    }
    this.#timer.restart(Math.min(dueAt, ...this.#cooldowns) - now);
  }

  stop(): void {
    this.#cooldowns = [];
    this.schedule();
  }

  #grant(owedMs: number): void {
    const { lease, grant } = this.#requests.shift()!;
    this.#leases.set(lease, owedMs);
    assert(
      this.#allowed === 0 || this.runs.running().length + this.leased <= this.#allowed,
      'an app leases only a free core',
    );
    grant();
  }

  #startCooldown(ms: number): void {
    if (ms >= 1) this.#cooldowns.push(this.clock.now() + ms);
  }
}
