// The kernel of this page. It is restarted, with the profile's store, when this tab becomes the one that speaks for it. A kernel starts
// quickly, and with restarts there is only one way in which a store comes and goes.
import type { Kernel } from '../kernel/kernel.ts';
import { failure, success, type Fault, type Outcome } from '../kernel/lib/outcome.ts';
import type { Cancel, Clock, Random } from '../kernel/platform.ts';
import { membershipContract } from '../kernel/protocol/contracts/membership.ts';
import type { Bus } from '../kernel/service.ts';
import { deferred } from './deferred.ts';
import { LullError } from './errors.ts';
import type { InputCodec } from './inputs.ts';
import { followJobsAbroad } from './jobs-abroad.ts';
import { lastingBus } from './lasting-bus.ts';
import type { KernelHost } from './lull.ts';

/** How long to wait for a group before the page counts as alone. It still joins one later. */
const joinMsMax = 4_000;

export class PageKernel implements KernelHost {
  readonly #started = deferred<void>();
  readonly #listeners = new Set<(bus: Bus) => void>();
  #kernel: Kernel | undefined;
  /** The kernel that runs, or the next one: while a kernel is being replaced, callers wait instead of being told that there is none. */
  #running = deferred<Outcome<Bus>>();
  readonly #bus = lastingBus({
    last: () => this.#kernel!.bus,
    running: () => this.#running.promise,
    onKernel: (listener) => this.onKernel(listener),
  });
  /** Starts and stops happen one after the other, whoever asks for them. */
  #queue: Promise<unknown> = Promise.resolve();
  readonly started = this.#started.promise;

  constructor(
    readonly clock: Clock,
    readonly random: Random,
    readonly codec: InputCodec,
    /** Called with a sentence for a person when a kernel could not start. */
    private readonly onProblem: (sentence: string) => void,
  ) {
    this.started.catch(() => undefined);
  }

  bus(): Bus {
    if (this.#kernel === undefined) throw new LullError('overloaded', 'The kernel is still starting: await lull.ready first.');
    return this.#bus;
  }

  onKernel(listener: (bus: Bus) => void): Cancel {
    this.#listeners.add(listener);
    if (this.#kernel !== undefined) listener(this.#kernel.bus);
    return () => this.#listeners.delete(listener);
  }

  /** Stops the present kernel, if there is one, and starts the next. @returns whether that one is running and everybody has been told */
  run(start: () => Promise<Outcome<Kernel>>): Promise<boolean> {
    const started = this.#queue.then(async () => {
      this.#running = deferred<Outcome<Bus>>();
      await this.#kernel?.stop();
      let outcome = await attempt(start);
      // On a very busy machine a service may need longer than it is given to start, and less the next time.
      for (let tries = 1; tries < 4 && !outcome.ok && outcome.fault.code === 'too-late'; tries++) outcome = await attempt(start);
      if (!outcome.ok) {
        this.#running.resolve(outcome);
        this.failed(outcome.fault);
        return false;
      }
      this.#kernel = outcome.value;
      const { bus } = this.#kernel;
      this.clock.after(joinMsMax, () => this.#started.resolve());
      bus.watch(membershipContract, 'view', (view) => {
        if (view.signaling !== 'down') this.#started.resolve();
      });
      followJobsAbroad(bus, this.clock);
      for (const listener of this.#listeners) listener(bus);
      this.#running.resolve(success(bus));
      return true;
    });
    this.#queue = started;
    return started;
  }

  /** No kernel can be started: the page says why, and `lull.ready` rejects. */
  failed({ code, message }: Fault): void {
    this.onProblem(message);
    this.#started.reject(new LullError(code, message));
  }

  /** Says goodbye to the group. */
  async stop(): Promise<void> {
    await this.#queue;
    await this.#kernel?.stop();
  }
}

/** An adapter that throws must be reported, and must not keep the next start from happening. */
const attempt = (start: () => Promise<Outcome<Kernel>>): Promise<Outcome<Kernel>> =>
  start().catch((error: unknown) => failure('internal', `Lull could not start: ${error instanceof Error ? error.message : String(error)}`));
