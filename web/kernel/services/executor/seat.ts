// A run's hold on a worker: waits until the donor allows one, keeps a sandbox with the job's code loaded, and releases both when stopped. It knows nothing of what happens in the sandbox (run.ts), so any kind of run can use it.
//
//   fetching --enter--> waiting --a worker is free--> running --leave--> over
//      stop() in any state: the sandbox is dead when it returns
import type { JobId } from '../../lib/ids.ts';
import type { Clock } from '../../platform.ts';
import type { RunOutcome, Running } from '../../protocol/contracts/executor.ts';
import type { Watch } from './blame.ts';
import { Taking, type Loadable, type LoadedSandbox, type SandboxPool } from './sandbox-pool.ts';

/** Ends a run early, with what it has. */
export class RunEnd extends Error {
  constructor(
    readonly ended: RunOutcome['ended'],
    message: string,
  ) {
    super(message);
  }
}

export interface SeatNeeds {
  readonly clock: Clock;
  readonly pool: SandboxPool;
  /** Resolves when a worker may be used; `leave` releases it. Never settles once the run was stopped. */
  enter(alone: boolean): Promise<void>;
  leave(): void;
  /** The run has begun another phase. */
  changed(): void;
}

export class Seat {
  #phase: Running['phase'] = 'fetching';
  #watch: Watch = { careful: false, alone: false };
  #workerMs = 0;
  #enteredAt: number | undefined;
  #deaths = 0;
  #stopped = false;
  #stop!: (end: RunEnd) => void;
  readonly #whenStopped: Promise<never>;
  #taking: Taking | undefined;
  #sandbox: LoadedSandbox | undefined;

  constructor(
    private readonly job: JobId,
    private readonly needs: SeatNeeds,
  ) {
    this.#whenStopped = new Promise((_, reject) => (this.#stop = reject));
    this.#whenStopped.catch(() => undefined);
  }

  get phase(): Running['phase'] {
    return this.#phase;
  }

  get watch(): Watch {
    return this.#watch;
  }

  /** How long the run has held a worker. */
  get workerMs(): number {
    return this.#workerMs;
  }

  get stopped(): boolean {
    return this.#stopped;
  }

  /** Settles with `work`, or rejects with a RunEndError as soon as the run is stopped. */
  unlessStopped<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#whenStopped, work]);
  }

  /** Kills the sandbox before it returns. */
  stop(why: string): void {
    this.#stopped = true;
    this.#phase = 'stopping';
    this.drop();
    this.#stop(new RunEnd('stopped', why));
  }

  async enter(alone = false): Promise<void> {
    this.#phase = 'waiting';
    this.needs.changed();
    await this.unlessStopped(this.needs.enter(alone));
    this.#enteredAt = this.needs.clock.now();
    this.#phase = 'running';
    this.needs.changed();
  }

  leave(): void {
    if (this.#enteredAt !== undefined) this.#workerMs += Math.max(0, this.needs.clock.now() - this.#enteredAt);
    this.#enteredAt = undefined;
    this.needs.leave();
  }

  /** The current sandbox, or a new one with the code loaded. @throws RunEndError if the code cannot be loaded or no sandbox can be opened */
  async sandbox(code: Loadable): Promise<LoadedSandbox> {
    while (this.#sandbox === undefined) {
      const taking = new Taking();
      this.#taking = taking;
      const taken = await this.unlessStopped(this.needs.pool.take(this.job, code, taking));
      if (!taken.ok) throw new RunEnd(taken.fault.code === 'not-found' ? 'no-engine' : 'died', taken.fault.message);
      const loaded = taken.value;
      switch (loaded.state) {
        case 'ready':
          this.#sandbox = loaded.sandbox;
          break;
        case 'unloadable':
          // No prefix: the job's reason already says that the code cannot be loaded.
          throw new RunEnd('unloadable', `${loaded.error.name}: ${loaded.error.message}`);
        case 'died':
          taking.kill();
          if (this.died() >= 2 && this.#watch.alone)
            throw new RunEnd('unloadable', `The code crashes its sandbox while loading. ${loaded.message}`);
          await this.watchAs({ careful: true, alone: true });
      }
    }
    return this.#sandbox;
  }

  /** Returns how many sandboxes of this run have died, including this one. */
  died(): number {
    return ++this.#deaths;
  }

  /** `alone` means in a process without this tab's other sandboxes, so the run has to queue for a worker again. */
  async watchAs(watch: Watch): Promise<void> {
    const moves = watch.alone && !this.#watch.alone;
    this.#watch = watch;
    if (!moves) return;
    this.leave();
    await this.enter(true);
  }

  /** The next sandbox is loaded on demand. */
  drop(): void {
    this.#taking?.kill();
    this.#taking = undefined;
    this.#sandbox?.kill();
    this.#sandbox = undefined;
  }

  /** Returns the sandbox to the pool. It must have finished its span. */
  release(): void {
    const sandbox = this.#sandbox;
    this.#sandbox = undefined;
    this.#taking = undefined;
    sandbox?.release();
  }
}
