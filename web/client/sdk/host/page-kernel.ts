// Starts and restarts this page's kernel. When this tab becomes the leader tab, the kernel restarts
// with the profile's store. Starting is fast, and restarts mean that no service has to swap its
// storage while running.
//
// The same path handles a store that opens late, an imported identity, a newly joined network and a
// page restored by the back button. Requests wait for the new kernel, and unanswered ones are
// resent.
import type { Kernel } from '../../../kernel/kernel.ts';
import type { OutdatedCause } from '../../../protocol/jobs/activity.ts';
import { failure, success, type Fault, type Outcome } from '../../../lib/outcome.ts';
import type { Cancel, Clock, Random } from '../../../platform/ports.ts';
import { dormancyContract } from '../../../protocol/contracts/dormancy.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import type { Bus } from '../../../platform/service.ts';
import { deferred } from '../lib/deferred.ts';
import { LullError, messageOf } from '../errors.ts';
import type { InputCodec } from '../inputs/upload-inputs.ts';
import { followRemoteGroupJobs } from './remote-group-jobs.ts';
import { restartableBus } from './restartable-bus.ts';
import { preceded } from './taking-part.ts';
import { wakingBus } from './waking-bus.ts';
import type { Operation } from '../../../protocol/contract.ts';
import type { KernelHost } from './kernel-host.ts';

/** How long to wait for a group before the page counts as alone. It still joins one later. */
const joinMsMax = 4_000;
/** Throttles `stayOnline`, which a script may cause in a tight loop. */
const attendEveryMs = 1_000;

export class PageKernel implements KernelHost {
  readonly #started = deferred<void>();
  readonly #listeners = new Set<(bus: Bus) => void>();
  #kernel: Pick<Kernel, 'bus' | 'stop'> | undefined;
  /** The running kernel, or the next one: during a restart, callers wait instead of failing. */
  #running = deferred<Outcome<Bus>>();
  readonly #restartable = restartableBus({
    last: () => this.#kernel!.bus,
    running: () => this.#running.promise,
    onKernel: (listener) => this.onKernel(listener),
  });
  #failure: LullError | undefined;
  readonly #bus = preceded(this.#restartable, (operation) => this.#takePartFor(operation));
  /** Set while this tab's user has not taken part through it. */
  #visit: { readonly endsWith: (operation: Operation) => boolean; end(): void } | undefined;
  /** Set while the tab joins the network for that. */
  #joining: Promise<void> | undefined;
  #attendedAt = -Infinity;
  /** Serialises starts and stops. */
  #queue: Promise<unknown> = Promise.resolve();
  readonly started = this.#started.promise;
  readonly #outdated = deferred<OutdatedCause>();
  readonly outdated = this.#outdated.promise;
  readonly markOutdated = (cause: OutdatedCause): void => this.#outdated.resolve(cause);

  constructor(
    readonly clock: Clock,
    readonly random: Random,
    readonly codec: InputCodec,
    /** Called with a user-facing message when a kernel fails to start. */
    private readonly onError: (message: string) => void,
  ) {
    this.started.catch(() => undefined);
  }

  bus(): Bus {
    if (this.#kernel === undefined)
      throw (
        this.#failure ??
        new LullError('overloaded', 'The kernel is still starting: await lull.ready first.')
      );
    return this.#bus;
  }

  onKernel(listener: (bus: Bus) => void): Cancel {
    this.#listeners.add(listener);
    if (this.#kernel !== undefined) listener(this.#kernel.bus);
    return () => this.#listeners.delete(listener);
  }

  /**
   * Stops the current kernel, if any, and starts the next.
   * @returns true once it is running and all listeners have been notified
   */
  run(start: () => Promise<Outcome<Kernel>>): Promise<boolean> {
    const started = this.#queue.then(async () => {
      this.#running = deferred<Outcome<Bus>>();
      await this.#kernel?.stop();
      let outcome = await attempt(start);
      // On a very busy machine a service may miss its start deadline, and meet it on a retry.
      for (let tries = 1; tries < 4 && !outcome.ok && outcome.fault.code === 'too-late'; tries++)
        outcome = await attempt(start);
      if (!outcome.ok) {
        this.#running.resolve(outcome);
        this.failed(outcome.fault);
        return false;
      }
      const kernel = outcome.value;
      const bus = wakingBus(kernel.bus, this.clock);
      this.#kernel = { bus, stop: () => kernel.stop() };
      this.clock.after(joinMsMax, () => this.#started.resolve());
      bus.watch(membershipContract, 'view', (view) => {
        if (view.signaling !== 'joining' && view.signaling !== 'down') this.#started.resolve();
      });
      // Background work must not keep the tab online.
      followRemoteGroupJobs(kernel.bus, this.clock);
      for (const listener of this.#listeners) listener(bus);
      this.#running.resolve(success(bus));
      return true;
    });
    this.#queue = started;
    return started;
  }

  /** Calls `end` before the first request for which `endsWith` holds. It may restart the kernel. */
  beginVisit(endsWith: (operation: Operation) => boolean, end: () => void): void {
    this.#visit = { endsWith, end };
  }

  #takePartFor(operation: Operation): Promise<void> | undefined {
    const visit = this.#visit;
    if (visit?.endsWith(operation) !== true) return undefined;
    this.#joining ??= (async () => {
      visit.end();
      await this.#queue;
      await this.#restartable.ask(membershipContract.awaitContacts, {}, { timeoutMs: joinMsMax });
      this.#visit = undefined;
    })();
    return this.#joining;
  }

  /** Counts as input: the tab rejoins if it is dormant, and stays online for a while. */
  stayOnline(): void {
    if (this.#kernel === undefined || this.clock.now() - this.#attendedAt < attendEveryMs) return;
    this.#attendedAt = this.clock.now();
    const { bus } = this.#kernel;
    bus.tell(dormancyContract.renewLease, { kind: 'attention' }, bus.self.peer);
  }

  /** Reports that no kernel can be started, and rejects every call. */
  failed({ code, message }: Fault): void {
    this.onError(message);
    this.#failure = new LullError(code, message);
    this.#started.reject(this.#failure);
  }

  /** Stops the kernel, which leaves the group gracefully. */
  async stop(): Promise<void> {
    await this.#queue;
    await this.#kernel?.stop();
  }
}

/**
 * Turns an adapter's exception into a fault, so that it is reported and does not block the next
 * start.
 */
const attempt = (start: () => Promise<Outcome<Kernel>>): Promise<Outcome<Kernel>> =>
  start().catch((error: unknown) =>
    failure('internal', `Lull could not start: ${messageOf(error)}`),
  );
