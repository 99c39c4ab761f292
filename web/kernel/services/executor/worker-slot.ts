// A run's hold on a worker: waits until the donor allows one, keeps a sandbox with the job's code
// loaded, and releases both when stopped. It knows nothing of what happens in the sandbox (run.ts),
// so any kind of run can use it.
//
//   fetching --enter--> waiting --a worker is free--> running --leave--> over
//                                                     running <--pause, resume--> paused
//      stop() in any state: the sandbox is dead when it returns
import type { JobId } from '../../../lib/ids.ts';
import type { Fault } from '../../../lib/outcome.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { RunOutcome, Running } from '../../../protocol/contracts/executor.ts';
import type { Supervision } from './crash-blame.ts';
import {
  SandboxHandle,
  type LoadableJob,
  type LoadedSandbox,
  type SandboxPool,
} from './sandbox-pool.ts';

/** Ends a run early, with what it has. */
export class RunEndError extends Error {
  constructor(
    readonly ended: RunOutcome['ended'],
    message: string,
    readonly timedOut = false,
  ) {
    super(message);
  }
}

export const noSandboxError = ({ code, message }: Fault): RunEndError =>
  new RunEndError(code === 'not-found' ? 'no-engine' : 'died', message);

export interface WorkerSlotDeps {
  readonly clock: Clock;
  readonly pool: SandboxPool;
  /**
   * Resolves when a worker may be used; `leave` releases it. Never settles once the run was
   * stopped.
   */
  enter(alone: boolean): Promise<void>;
  leave(): void;
  /** Releases the worker of a paused run, which then waits for the next one. */
  requeue(): void;
  /** Its phase or activity has changed. */
  changed(isUrgent: boolean): void;
}

type Throttle = 'off' | 'requested' | 'suspended';

export class WorkerSlot {
  #phase: Running['phase'] = 'fetching';
  #supervision: Supervision = { careful: false, alone: false };
  #phaseSince: number;
  /** The time in each phase, up to `#phaseSince`. */
  readonly #spentMs = new Map<Running['phase'], number>();
  #crashes = 0;
  /** Its sandbox is waiting for memory. */
  #isBlocked = false;
  #throttle: Throttle = 'off';
  #stop!: (end: RunEndError) => void;
  readonly #whenStopped: Promise<never>;
  #handle: SandboxHandle | undefined;
  #sandbox: LoadedSandbox | undefined;

  constructor(
    private readonly job: JobId,
    private readonly deps: WorkerSlotDeps,
  ) {
    this.#phaseSince = deps.clock.now();
    this.#whenStopped = new Promise((_, reject) => (this.#stop = reject));
    this.#whenStopped.catch(() => undefined);
  }

  get phase(): Running['phase'] {
    return this.#phase;
  }

  get supervision(): Supervision {
    return this.#supervision;
  }

  /** How long the run has held a worker. As a clock, it stands still while its code waits. */
  get workerMs(): number {
    return this.#msIn('running');
  }

  get pausedMs(): number {
    return this.#msIn('paused');
  }

  get tenant(): SandboxHandle['tenant'] {
    return this.#handle?.tenant;
  }

  /** What it does with its worker; undefined without one. */
  get activity(): 'starting' | 'computing' | 'suspended' | undefined {
    if (this.#phase !== 'running') return undefined;
    if (this.#throttle === 'suspended') return 'suspended';
    return this.#handle !== undefined && this.#sandbox === undefined ? 'starting' : 'computing';
  }

  /** What it took to start the sandbox; 0 until it has started. */
  get loadMs(): number {
    return this.#sandbox?.loadMs ?? 0;
  }

  get hasCrashed(): boolean {
    return this.#crashes > 0;
  }

  get stopped(): boolean {
    return this.#phase === 'stopping';
  }

  /** Settles with `work`, or rejects with a RunEndError as soon as the run is stopped. */
  unlessStopped<T>(work: Promise<T>): Promise<T> {
    return Promise.race([this.#whenStopped, work]);
  }

  /** Kills the sandbox before it returns. */
  stop(reason: string): void {
    this.#begin('stopping');
    this.killSandbox();
    this.#stop(new RunEndError('stopped', reason));
  }

  async enter(alone = false): Promise<void> {
    this.#begin('waiting');
    this.deps.changed(true);
    await this.unlessStopped(this.deps.enter(alone));
    this.#begin('running');
    this.deps.changed(true);
  }

  /** Has the code wait at its next chance, without giving up the worker. */
  throttle(on: boolean): void {
    if (on === (this.#throttle !== 'off')) return;
    this.#setThrottle(on ? 'requested' : 'off');
    this.#handle?.throttle(on ? () => this.#setThrottle('suspended') : undefined);
  }

  pause(): void {
    this.#begin('paused');
    this.deps.requeue();
    this.deps.changed(true);
  }

  resume(): void {
    this.#begin('running');
    this.deps.changed(true);
  }

  leave(): void {
    this.deps.leave();
  }

  /**
   * The current sandbox, or a new one with the code loaded.
   * @throws RunEndError if the code cannot be loaded or no sandbox can be opened
   */
  async sandbox(code: LoadableJob): Promise<LoadedSandbox> {
    while (this.#sandbox === undefined) {
      const handle = new SandboxHandle((isBlocked) => this.#setBlocked(isBlocked));
      this.#handle = handle;
      if (this.#throttle !== 'off') {
        this.#setThrottle('requested');
        handle.throttle(() => this.#setThrottle('suspended'));
      }
      const beganAtMs = this.workerMs;
      this.deps.changed(false);
      const taken = await this.unlessStopped(this.deps.pool.acquire(this.job, code, handle));
      if (!taken.ok) throw noSandboxError(taken.fault);
      const loaded = taken.value;
      switch (loaded.state) {
        case 'ready':
          this.#sandbox = loaded.sandbox;
          this.#sandbox.loadMs ??= this.workerMs - beganAtMs;
          this.deps.changed(false);
          break;
        case 'unloadable':
          // No prefix: the job's reason already says that the code cannot be loaded.
          throw new RunEndError(
            'unloadable',
            `${loaded.error.name}: ${loaded.error.message}`,
            loaded.timedOut,
          );
        case 'no-data':
          throw new RunEndError('no-data', loaded.message);
        case 'died':
          handle.kill();
          if (this.recordCrash() >= 2 && this.#supervision.alone)
            throw new RunEndError(
              'unloadable',
              `The code crashes its sandbox while loading. ${loaded.message}`,
            );
          await this.setSupervision({ careful: true, alone: true });
      }
    }
    return this.#sandbox;
  }

  /** Returns how many sandboxes of this run have died, including this one. */
  recordCrash(): number {
    return ++this.#crashes;
  }

  /**
   * `alone` means in a process without this tab's other sandboxes, so the run has to queue for a
   * worker again.
   */
  async setSupervision(watch: Supervision): Promise<void> {
    const moves = watch.alone && !this.#supervision.alone;
    this.#supervision = watch;
    if (!moves) return;
    this.leave();
    await this.enter(true);
    this.deps.pool.killIdle();
  }

  /** The next sandbox is loaded on demand. */
  killSandbox(): void {
    this.#setBlocked(false);
    this.#handle?.kill();
    this.#handle = undefined;
    this.#sandbox?.kill();
    this.#sandbox = undefined;
  }

  /** Returns the sandbox to the pool. It must have finished its span. */
  releaseSandbox(): void {
    const sandbox = this.#sandbox;
    if (this.#throttle !== 'off') sandbox?.throttle(undefined);
    this.#sandbox = undefined;
    this.#handle = undefined;
    sandbox?.release();
  }

  #setThrottle(throttle: Throttle): void {
    this.#begin(this.#phase);
    this.#throttle = throttle;
    this.deps.changed(throttle === 'suspended');
  }

  #setBlocked(isBlocked: boolean): void {
    this.#begin(this.#phase);
    this.#isBlocked = isBlocked;
  }

  /** Where the current time is counted. */
  get #account(): Running['phase'] {
    return this.#isBlocked || this.activity === 'suspended' ? 'paused' : this.#phase;
  }

  #begin(phase: Running['phase']): void {
    if (this.stopped) return;
    this.#spentMs.set(this.#account, this.#msIn(this.#account));
    [this.#phase, this.#phaseSince] = [phase, this.deps.clock.now()];
  }

  #msIn(phase: Running['phase']): number {
    const currentMs = phase === this.#account ? this.deps.clock.now() - this.#phaseSince : 0;
    return (this.#spentMs.get(phase) ?? 0) + Math.max(0, currentMs);
  }
}
