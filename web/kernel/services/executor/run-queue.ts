// Tracks this tab's runs, and which of them hold a core or wait for one. Paused runs wait at the
// front of the queue.
import { assert } from '../../../lib/assert.ts';
import type { RecordId } from '../../../lib/ids.ts';
import { staysWarm } from '../../../protocol/jobs/runtimes.ts';
import type { Run } from './run.ts';
import { SharedCores } from './shared-cores.ts';
import type { SharedMemory } from './shared-memory.ts';
import { runsToAdmit, runsToEvict, type RunTicket } from './run-admission.ts';
import type { Clock } from '../../../platform/ports.ts';

export interface RunLimits {
  readonly workers: number;
  /** Runs beyond this number are throttled, and none starts. */
  readonly softLimit: number;
  readonly shareOfTime: number;
  readonly mayPause: boolean;
  /** Why no more is allowed. */
  readonly reason: string;
}

interface RunEntry {
  readonly run: Run;
  admit: (() => void) | undefined;
  isPreempted?: true;
  /** How many later runs have got a core before it. */
  overtaken: number;
}

export class RunQueue {
  readonly cores: SharedCores;
  readonly #entries = new Map<number, RunEntry>();
  #allowed = 0;
  #softLimit = Infinity;
  #mayPause = false;
  /** In order of starting and of arrival, respectively. */
  #running: readonly RunTicket[] = [];
  #waiting: readonly RunTicket[] = [];

  constructor(
    clock: Clock,
    private readonly memory: SharedMemory,
  ) {
    this.cores = new SharedCores(clock, {
      running: () => this.#running.map(({ id }) => this.#entries.get(id)!.run.request.job),
      isWaiting: () => this.#waiting.length > 0,
      preempt: () => {
        const entry = this.#entries.get(this.#running.at(-1)!.id)!;
        entry.isPreempted = true;
        entry.run.stop('An app needs the core.');
      },
      changed: () => this.admit(),
    });
  }

  get size(): number {
    return this.#entries.size;
  }

  get allowed(): number {
    return this.#allowed;
  }

  /** How many workers may compute at once. */
  get usable(): number {
    return Math.min(this.#allowed, this.#softLimit);
  }

  get hasFreeWorker(): boolean {
    return this.#running.length < this.usable;
  }

  all(): Run[] {
    return [...this.#entries.values()].map(({ run }) => run);
  }

  find(record: RecordId): Run | undefined {
    return this.all().find((run) => run.request.record === record);
  }

  add(run: Run): void {
    this.#entries.set(run.id, { run, admit: undefined, overtaken: 0 });
  }

  delete(run: Run): void {
    this.#entries.delete(run.id);
  }

  /** Resolves when the run has a core. */
  enter(id: number, alone: boolean): Promise<void> {
    return new Promise((resolve) => {
      this.#entries.get(id)!.admit = resolve;
      this.#waiting = [...this.#waiting, { id, alone }];
      this.admit();
    });
  }

  requeue(id: number): void {
    const entry = this.#entries.get(id)!;
    const ticket = this.#running.find((one) => one.id === id);
    assert(ticket !== undefined, 'a run holds its core until it has paused');
    entry.admit = () => entry.run.resume();
    this.#running = this.#running.filter((one) => one !== ticket);
    const next = this.#waiting.findIndex(
      (one) => one.id > id || !this.#entries.get(one.id)!.run.isPaused,
    );
    this.#waiting = this.#waiting.toSpliced(next < 0 ? Infinity : next, 0, ticket);
    this.admit();
  }

  admit(): void {
    this.cores.schedule();
    for (const ticket of runsToAdmit({
      allowed: Math.min(this.cores.forJobs, this.#softLimit),
      running: this.#running,
      waiting: this.#byAffinity(),
    })) {
      if (!this.#hasMemoryFor(ticket)) break;
      for (const { id } of this.#waiting) if (id < ticket.id) this.#entries.get(id)!.overtaken++;
      this.#waiting = this.#waiting.filter(({ id }) => id !== ticket.id);
      this.#running = [...this.#running, ticket];
      assert(
        this.#running.length + this.cores.leased <= this.#allowed,
        'a run starts only on a free core',
      );
      this.#entries.get(ticket.id)?.admit?.();
    }
    // An app that let a run go first now has to wait for that run.
    this.cores.schedule();
    this.#throttleExcess();
    if (!this.#mayPause) this.#dropPaused();
  }

  leave(id: number): void {
    const { run, isPreempted } = this.#entries.get(id)!;
    const { computedMs, heldMs } = run.takeTimes();
    if (heldMs > 0 || this.#running.some((ticket) => ticket.id === id))
      this.cores.vacate(computedMs, heldMs);
    if (isPreempted && !run.hasProgressed) this.cores.backOff(run.request.job);
    this.#running = this.#running.filter((ticket) => ticket.id !== id);
    this.#waiting = this.#waiting.filter((ticket) => ticket.id !== id);
    this.admit();
  }

  /** Pauses or stops the runs that exceed the new limit. Call `admit` afterwards. */
  limit({ workers, softLimit, shareOfTime, mayPause, reason }: RunLimits): void {
    [this.#allowed, this.#mayPause] = [workers, mayPause];
    this.#softLimit = softLimit;
    const evict = (run: Run) => (mayPause ? run.pause(reason) : run.stop(reason));
    this.cores.limit(this.#allowed, shareOfTime);
    // Apps release their surplus leases themselves.
    const retained = Math.min(this.#allowed, Math.max(1, this.#allowed - this.cores.leased));
    for (const ticket of runsToEvict({
      allowed: retained,
      running: this.#ranked((run) => run.evictionCostMs),
      waiting: this.#waiting,
    }))
      evict(this.#entries.get(ticket.id)!.run);
    // Runs that are still fetching would only end up waiting.
    if (this.#allowed === 0) for (const { run } of this.#entries.values()) evict(run);
  }

  /** Stops the runs that have no worker: those that have not started, and paused ones. */
  stopWaiting(reason: string): void {
    const begun = new Set(this.#running.map(({ id }) => id));
    for (const { run } of this.#entries.values()) if (!begun.has(run.id)) run.stop(reason);
  }

  /**
   * The waiting runs, ordered so that a core keeps its interpreter. First come those that have one,
   * then those of other jobs, and last those that can wait for a busy one. Another job's run lets
   * only one round of the cores pass, or a pool would keep it waiting for ever.
   */
  #byAffinity(): RunTicket[] {
    const runOf = ({ id }: RunTicket) => this.#entries.get(id)!.run;
    const idle = this.memory.idleInterpreters;
    const busy = this.#running.flatMap((ticket) => {
      const { tenant } = runOf(ticket);
      return tenant !== undefined && staysWarm(tenant.job) ? [tenant.key] : [];
    });
    const rankOf = (ticket: RunTicket) => {
      const { isPaused, request } = runOf(ticket);
      if (isPaused || ticket.alone || idle.includes(request.job)) return 0;
      if (busy.includes(request.job)) return 2;
      return this.#entries.get(ticket.id)!.overtaken < this.#allowed ? 1 : 0;
    };
    return this.#waiting.toSorted((a, b) => rankOf(a) - rankOf(b));
  }

  /** The runs that hold a core, the highest score first, and then the oldest. */
  #ranked(scoreOf: (run: Run) => number): RunTicket[] {
    const score = ({ id }: RunTicket) => scoreOf(this.#entries.get(id)!.run);
    return this.#running.toSorted((a, b) => score(b) - score(a));
  }

  /** A run that has not been able to stop counts first, so that no other resumes beside it. */
  #throttleExcess(): void {
    for (const [rank, { id }] of this.#ranked((run) => +(run.activity !== 'suspended')).entries())
      this.#entries.get(id)?.run.throttle(rank >= this.#softLimit);
  }

  /** A paused run has its memory already, and is ahead of all that have none. */
  #hasMemoryFor(ticket: RunTicket): boolean {
    const runOf = ({ id }: RunTicket) => this.#entries.get(id)!.run;
    return runOf(ticket).isPaused || this.memory.fits([...this.#running, ticket].map(runOf));
  }

  #dropPaused(): void {
    for (const run of this.all())
      if (run.isPaused) run.stop('The donor has no memory to spare for a paused run.');
  }
}
