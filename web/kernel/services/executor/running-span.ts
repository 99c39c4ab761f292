// A span that a sandbox has begun, and the ways to interrupt it.
//
//   computing --pause--> pausing --the sandbox has stopped--> paused --resume--> computing
//      stop() in any of these: a stoppable program is `saving` first, and other code is killed
import { assert } from '../../../lib/assert.ts';
import type { Layer } from '../../../protocol/jobs/syscall-layer-types.ts';
import { pausedRunMsMax } from '../../../protocol/limits.ts';
import type { Clock } from '../../../platform/ports.ts';
import type { Running } from '../../../protocol/contracts/executor.ts';
import type { SavedStateChunk } from '../../../protocol/sandbox/sandbox-types.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import type { LoadedSandbox } from './sandbox-pool.ts';

type SpanState =
  | { readonly type: 'computing' }
  | { readonly type: 'pausing'; readonly settled: Promise<void> }
  | { readonly type: 'paused'; readonly dropsAt: number }
  | { readonly type: 'saving' }
  | { readonly type: 'ended' };

export interface SpanOwner {
  /** The sandbox no longer needs its core. */
  paused(): void;
  incrementBytesMax(isPeriodic: boolean): number;
  /** Undefined if a requested state did not arrive. */
  saved(state: SavedStateChunk | undefined): void;
  /** Kills the sandbox and ends the run. */
  kill(reason: string): void;
}

export class RunningSpan {
  #state: SpanState = { type: 'computing' };
  readonly #expiry: Timer;
  /** It was saved in its current pause, so another save would find nothing new. */
  #isSaved = false;

  constructor(
    private readonly sandbox: LoadedSandbox,
    /** Whether its item can be saved between any two instructions. */
    readonly isStoppable: boolean,
    private readonly clock: Clock,
    private readonly owner: SpanOwner,
  ) {
    this.#expiry = new Timer(clock, () => this.stop('The run was paused for too long.'));
  }

  get state(): SpanState['type'] {
    return this.#state.type;
  }

  get paused(): Running['paused'] {
    if (this.#state.type !== 'paused') return undefined;
    const { dropsAt } = this.#state;
    return {
      memoryMiB: this.sandbox.heldMiB(),
      dropsInMs: Math.max(0, dropsAt - this.clock.now()),
    };
  }

  /** Ends the run with `reason` if the sandbox cannot be paused. */
  pause(reason: string): void {
    assert(this.#state.type === 'computing', 'only a computing span is paused');
    const settled = this.sandbox.pause().then((isPaused) => {
      if (this.#state.type !== 'pausing') return undefined;
      if (!isPaused) return this.owner.kill(reason);
      this.#state = { type: 'paused', dropsAt: this.clock.now() + pausedRunMsMax };
      this.#expiry.restart(pausedRunMsMax);
      return this.owner.paused();
    });
    this.#state = { type: 'pausing', settled };
  }

  resume(): void {
    assert(this.#state.type === 'paused', 'only a paused span is resumed');
    this.#state = { type: 'computing' };
    this.#isSaved = false;
    this.#expiry.cancel();
    this.sandbox.resume();
  }

  stop(reason: string): void {
    const before = this.#state;
    if (before.type === 'saving') return;
    if (!this.isStoppable) return this.owner.kill(reason);
    this.#state = { type: 'saving' };
    const saved =
      before.type === 'pausing' ? before.settled.then(() => this.save(true)) : this.save(true);
    void saved.then(() => this.owner.kill(reason));
  }

  async save(stay: boolean, isPeriodic = false): Promise<void> {
    if (!this.isStoppable || this.#isSaved) return;
    const before = this.#state;
    const incrementBytesMax = this.owner.incrementBytesMax(isPeriodic);
    const chunk = await this.sandbox.save(stay, { incrementBytesMax });
    this.#isSaved = chunk !== undefined && before.type === 'paused' && before === this.#state;
    this.owner.saved(chunk);
  }

  saveStandalone = () => this.sandbox.save(false, { standalone: true });

  /** Other programs receive no message while they run, so their item starts again. */
  setLayers(layers: readonly Layer[]): void {
    if (this.isStoppable) this.sandbox.setLayers(layers);
    else this.owner.kill('The job’s layers have changed.');
  }

  end(): void {
    this.#state = { type: 'ended' };
    this.#expiry.cancel();
  }
}
