// Schedules a tab's apps, first come first served, on cores leased from the executor, so that apps
// and jobs together stay within the donor's limits.
import { executorContract, type Running } from '../../../../protocol/contracts/executor.ts';
import { Timer } from '../../../../platform/runtime/timer.ts';
import type { AppsContext } from '../registry/app-registry.ts';

/**
 * How long an idle core stays leased, so that the next call need not wait for a job's part to end.
 */
const lingerMs = 10_000;
/** While jobs have no core at all, a lease ends after this time, between two calls. */
const timeSliceMs = 1_000;
const acquireTimeoutMs = 7 * 24 * 3_600_000;

interface CoreLease {
  readonly id: number;
  state: 'requested' | 'busy' | 'idle';
  grantedAt: number;
  usedAt: number;
}

export class CoreLeases {
  readonly #waiting: ((lease: CoreLease) => void)[] = [];
  readonly #leases = new Set<CoreLease>();
  #nextId = 0;
  #allowed = 0;
  #shareOfTime = 100;
  #areJobsStarved = false;
  readonly #timer: Timer;

  constructor(private readonly context: AppsContext) {
    this.#timer = new Timer(context.scope, () => this.#schedule());
  }

  limit(allowed: number, shareOfTime: number): void {
    [this.#allowed, this.#shareOfTime] = [allowed, shareOfTime];
    this.#schedule();
  }

  setRuns(runs: readonly Running[]): void {
    this.#areJobsStarved =
      runs.some(({ phase }) => phase === 'waiting' || phase === 'paused') &&
      !runs.some(({ phase }) => phase === 'running');
    if (this.#leases.size > 0) this.#schedule();
  }

  /**
   * Runs `work` on a core. The core then pauses to respect the donor's share of time, but the
   * result does not wait for that.
   */
  async use(work: () => Promise<void>): Promise<void> {
    const { clock } = this.context.platform;
    const lease = await new Promise<CoreLease>((resolve) => {
      this.#waiting.push(resolve);
      this.#schedule();
    });
    const beganAt = clock.now();
    try {
      await work();
    } finally {
      const pauseMs = (clock.now() - beganAt) * (100 / this.#shareOfTime - 1);
      if (pauseMs > 0) void this.context.scope.sleep(pauseMs).then(() => this.#free(lease));
      else this.#free(lease);
    }
  }

  #free(lease: CoreLease): void {
    lease.state = 'idle';
    lease.usedAt = this.context.platform.clock.now();
    this.#schedule();
  }

  #schedule(): void {
    const { clock } = this.context.platform;
    const now = clock.now();
    // With no core allowed the sandboxes are killed, but queued work still has to run to notice
    // that.
    const leasesMax = Math.max(1, this.#allowed);
    for (const lease of this.#leasesIn('idle'))
      if (this.#leases.size > leasesMax || this.#expiryOf(lease) <= now) this.#release(lease);
      else if (this.#waiting.length > 0) {
        lease.state = 'busy';
        this.#waiting.shift()!(lease);
      } else if (this.#allowed === 0) this.#release(lease);
    for (const lease of this.#leasesIn('requested').slice(this.#waiting.length))
      this.#release(lease);
    while (
      this.#leases.size < leasesMax &&
      this.#leasesIn('requested').length < this.#waiting.length
    )
      void this.#acquire();
    const dueAt = Math.min(...this.#leasesIn('idle').map((lease) => this.#expiryOf(lease)));
    this.#timer.restart(dueAt - now);
  }

  #leasesIn(state: CoreLease['state']): CoreLease[] {
    return [...this.#leases].filter((lease) => lease.state === state);
  }

  #expiryOf({ grantedAt, usedAt }: CoreLease): number {
    return this.#areJobsStarved ? grantedAt + timeSliceMs : usedAt + lingerMs;
  }

  async #acquire(): Promise<void> {
    const lease: CoreLease = { id: this.#nextId++, state: 'requested', grantedAt: 0, usedAt: 0 };
    this.#leases.add(lease);
    // This fails only where no executor runs, and then there are no jobs to share with.
    await this.context.ask(
      executorContract.leaseCore,
      { lease: lease.id },
      { timeoutMs: acquireTimeoutMs },
    );
    lease.grantedAt = this.context.platform.clock.now();
    this.#free(lease);
  }

  #release(lease: CoreLease): void {
    this.#leases.delete(lease);
    void this.context.ask(executorContract.releaseCore, { lease: lease.id });
  }
}
