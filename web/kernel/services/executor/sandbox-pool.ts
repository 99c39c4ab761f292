// Pools this tab's sandboxes. One that has finished a run stays open for a while for the next run
// of the same job. Another job with the same `reuseKey` may take it over, once it is rewound.
import { evictOldest } from '../../../lib/collections/evict-oldest.ts';
import type { JobId } from '../../../lib/ids.ts';
import { failure, success, type Outcome } from '../../../lib/outcome.ts';
import { staysWarm } from '../../../protocol/jobs/runtimes.ts';
import type {
  Clock,
  LoadNextJob,
  Sandbox,
  SandboxHost,
  SandboxInstance,
} from '../../../platform/ports.ts';
import type { MemoryUse } from '../../../protocol/sandbox/memory-use.ts';
import type {
  Pace,
  ProbeMeasurement,
  SandboxError,
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../../../protocol/sandbox/sandbox-types.ts';
import { LoadTimeouts } from '../../../protocol/sandbox/load-timeouts.ts';
import { Timer } from '../../../platform/runtime/timer.ts';
import { PollPolicy } from './poll-policy.ts';
import { openSandboxesMax } from './sandbox-retention.ts';
import type { MemoryTenant, SharedMemory } from './shared-memory.ts';

export const idleSandboxMs = 10_000;
/** For a small sandbox that can be rewound: a submitter's next job often follows after a while. */
export const rewindableIdleMs = 120_000;
const smallSandboxMiBMax = 512;
const rememberedJobsMax = 64;

type Listener = (event: SandboxEvent) => void;

/** A sandbox with its code loaded, in use by one run. */
export interface LoadedSandbox {
  run(span: SandboxSpan, listen: Listener): void;
  preload(chunks: readonly Uint8Array[]): Promise<void>;
  save: SandboxInstance['save'];
  setLayers: SandboxInstance['setLayers'];
  throttle: NonNullable<SandboxInstance['throttle']>;
  pause: SandboxInstance['pause'];
  resume(): void;
  /** How much of the donor's memory limit it takes. */
  heldMiB(): number;
  /** How long it took to start, before any rewind, once its first run has measured that. */
  loadMs?: number;
  /** Returns it to the pool for the next run of the same job. It must have finished its span. */
  release(): void;
  kill(): void;
}

export type SandboxLoadResult =
  | { readonly state: 'ready'; readonly sandbox: LoadedSandbox }
  | { readonly state: 'unloadable'; readonly error: SandboxError; readonly timedOut: boolean }
  /** It died while loading, or needed a shared file that is unavailable. */
  | { readonly state: 'died' | 'no-data'; readonly message: string };

interface PooledSandbox extends MemoryTenant {
  readonly reuseKey: string | undefined;
  readonly sandbox: LoadedSandbox;
  instance?: SandboxInstance;
  readonly expiry: Timer;
  /** That of its latest user. */
  handle: SandboxHandle;
  hasResults: boolean;
  isIdle: boolean;
  /** Until then, no other job takes it over. */
  reservedUntil: number;
}

const unneeded = () => failure('refused', 'The sandbox is no longer needed.');

const isRewindable = ({ reuseKey, instance }: PooledSandbox) =>
  reuseKey !== undefined && instance?.rewind !== undefined;

/** A job's code, and the reader for its shared files. */
export interface LoadableJob extends Pick<SandboxHost, 'codeCacheKey'> {
  readonly job: SandboxJob;
  readonly read: NonNullable<SandboxHost['read']>;
  /** Jobs with the same key can use one sandbox in turn, so they must trust each other. */
  readonly reuseKey?: string | undefined;
}

/**
 * Lets the caller of `acquire` kill or throttle the sandbox immediately, even while it is still
 * loading.
 */
export class SandboxHandle {
  #instance: Pick<SandboxInstance, 'kill' | 'throttle'> | undefined;
  #onSuspended: (() => void) | undefined;
  #onKilled!: () => void;
  readonly whenKilled = new Promise<void>((resolve) => (this.#onKilled = resolve));
  killed = false;
  tenant: MemoryTenant | undefined;

  /** `onBlocked`: the sandbox begins or ceases to wait for memory. */
  constructor(readonly onBlocked?: (isBlocked: boolean) => void) {}

  kill(): void {
    this.killed = true;
    this.#instance?.kill();
    this.#onKilled();
  }
  throttle(onSuspended: (() => void) | undefined): void {
    this.#onSuspended = onSuspended;
    this.#instance?.throttle?.(onSuspended);
  }
  attach(instance: Pick<SandboxInstance, 'kill' | 'throttle'>): void {
    this.#instance = instance;
    if (this.killed) instance.kill();
    else if (this.#onSuspended !== undefined) instance.throttle?.(this.#onSuspended);
  }
}

export class SandboxPool {
  readonly polls = new PollPolicy();
  /** All that are alive, the most recently released last. */
  readonly #sandboxes = new Set<PooledSandbox>();
  readonly #loadTimeouts = new LoadTimeouts();
  readonly #itemBytes = new Map<string, number>();
  /** Jobs whose sandbox was taken over. One that runs again takes turns with others. */
  readonly #displaced = new Set<string>();

  /** `pace` is read at the start of every span. */
  constructor(
    private readonly sandbox: Sandbox,
    private readonly clock: Clock,
    private readonly pace: () => Pace,
    private readonly workers: () => number,
    private readonly memory: SharedMemory,
    private readonly onProbe: (measurement: ProbeMeasurement) => void,
  ) {}

  /** Returns an idle sandbox for `key`, or takes one over, or opens a new one. */
  acquire(
    key: JobId,
    loadable: LoadableJob,
    handle: SandboxHandle,
  ): Promise<Outcome<SandboxLoadResult>> {
    // A sandbox that is killed while it loads reports nothing.
    return Promise.race([this.#acquire(key, loadable, handle), handle.whenKilled.then(unneeded)]);
  }

  async #acquire(
    key: JobId,
    loadable: LoadableJob,
    handle: SandboxHandle,
  ): Promise<Outcome<SandboxLoadResult>> {
    const code: LoadableJob = this.polls.needsPolls(key, loadable.job)
      ? { ...loadable, job: { ...loadable.job, withPolls: true } }
      : loadable;
    const idle = this.#idle().find(
      (one) => one.key === key && one.job.withPolls === code.job.withPolls,
    );
    if (idle !== undefined) {
      this.#take(idle, handle);
      this.#trim(key);
      return success({ state: 'ready', sandbox: idle.sandbox });
    }
    // These are cheap to open again, and not all their memory can be measured.
    for (const { job, sandbox } of this.#idle()) if (!staysWarm(job)) sandbox.kill();
    const spare = this.#spareFor(code);
    if (spare === undefined) return this.#open(key, code, handle);
    this.#take(spare, handle);
    evictOldest(this.#displaced.add(spare.key), rememberedJobsMax);
    const load = await spare.instance!.rewind!();
    this.#sandboxes.delete(spare);
    if (load === undefined) spare.sandbox.kill();
    if (handle.killed) return unneeded();
    return this.#open(key, code, handle, load && { spare, load });
  }

  /** Whether the job has a sandbox here, busy or idle. */
  has(key: JobId): boolean {
    return [...this.#sandboxes].some((one) => one.key === key);
  }

  /** The mean size of the latest results for `key`. */
  itemBytes(key: string): number | undefined {
    return this.#itemBytes.get(key);
  }

  noteItemBytes(key: string, bytes: number): void {
    evictOldest(this.#itemBytes.set(key, bytes), rememberedJobsMax);
  }

  killIdle(): void {
    for (const { sandbox } of this.#idle()) sandbox.kill();
  }

  /** Kills the idle interpreters that are too many, except those for `key`. */
  #trim(key: string): void {
    const spare = this.#idle().filter((one) => one.key !== key && staysWarm(one.job));
    const excess = Math.max(0, this.#sandboxes.size - openSandboxesMax(this.workers()));
    for (const { sandbox } of spare.slice(0, excess)) sandbox.kill();
  }

  #idle(): PooledSandbox[] {
    return [...this.#sandboxes].filter(({ isIdle }) => isIdle);
  }

  #take(pooled: PooledSandbox, handle: SandboxHandle): void {
    pooled.expiry.cancel();
    pooled.isIdle = false;
    [pooled.handle, handle.tenant] = [handle, pooled];
    handle.attach(pooled.sandbox);
  }

  #spareFor({ reuseKey }: LoadableJob): PooledSandbox | undefined {
    const now = this.clock.now();
    return this.#idle().findLast(
      (one) => isRewindable(one) && one.reuseKey === reuseKey && one.reservedUntil <= now,
    );
  }

  #open(
    key: JobId,
    { job, read, codeCacheKey, reuseKey }: LoadableJob,
    handle: SandboxHandle,
    rewound?: { readonly spare: PooledSandbox; readonly load: LoadNextJob },
  ): Promise<Outcome<SandboxLoadResult>> {
    return new Promise((resolve) => {
      let listen: Listener = (event) => {
        this.#loadTimeouts.observe(key, event);
        if (event.type === 'ready') resolve(success({ state: 'ready', sandbox }));
        if (event.type === 'failed' && event.isEngine)
          resolve(failure('not-found', event.error.message));
        else if (event.type === 'failed')
          resolve(
            success({ state: 'unloadable', error: event.error, timedOut: event.timedOut === true }),
          );
        if (event.type === 'dead') {
          const state = event.cause === 'no-data' ? 'no-data' : 'died';
          resolve(success({ state, message: event.message }));
        }
      };
      let instance: SandboxInstance | undefined;
      const loadMs = rewound?.spare.sandbox.loadMs;
      const sandbox: LoadedSandbox = {
        ...(loadMs !== undefined && { loadMs }),
        run: (span, next) => {
          listen = next;
          instance?.run({ ...span, pace: this.pace() });
        },
        preload: async (chunks) => instance!.preload?.(chunks),
        save: (...how) => instance!.save(...how),
        setLayers: (layers) => instance!.setLayers(layers),
        throttle: (onSuspended) => instance!.throttle?.(onSuspended),
        pause: () => instance!.pause(),
        resume: () => instance!.resume(),
        heldMiB: () => this.memory.heldMiB(pooled),
        release: () => {
          listen = () => undefined;
          this.#release(pooled);
        },
        kill: () => {
          pooled.expiry.cancel();
          this.#sandboxes.delete(pooled);
          instance?.kill();
          this.memory.close(pooled);
        },
      };
      const expiry = new Timer(this.clock, () => sandbox.kill());
      const pooled: PooledSandbox = {
        key,
        reuseKey,
        job,
        sandbox,
        expiry,
        handle,
        hasResults: rewound !== undefined,
        evict: () => {
          sandbox.kill();
          resolve(failure('refused', 'The donor has no memory to spare.'));
        },
        isIdle: false,
        reservedUntil: 0,
      };
      const loaded = this.#loadTimeouts.applyTo(key, job);
      const host: SandboxHost = {
        event: (event) => {
          this.#observe(pooled, event);
          listen(event);
        },
        probe: this.onProbe,
        grow: (use, grant) => this.#grow(pooled, use, grant),
        read,
        codeCacheKey,
      };
      const adopt = (opened: SandboxInstance) => {
        pooled.instance = instance = opened;
        this.#sandboxes.add(pooled);
        handle.tenant = pooled;
        this.memory.open(pooled, rewound?.spare);
        handle.attach(sandbox);
        this.#trim(key);
      };
      if (rewound !== undefined) {
        rewound.load(loaded, host);
        return adopt(rewound.spare.instance!);
      }
      return void this.sandbox.open(loaded, host).then(
        (opened) => (opened.ok ? adopt(opened.value) : resolve(opened)),
        (error: unknown) =>
          resolve(failure('internal', `The sandbox could not be opened: ${String(error)}`)),
      );
    });
  }

  #release(pooled: PooledSandbox): void {
    if (!this.#sandboxes.delete(pooled)) return;
    this.#sandboxes.add(pooled);
    pooled.isIdle = true;
    // It must outlast the core's cooldown, or all the allowed time would go into loading.
    const idleMs = (idleSandboxMs * 100) / this.pace().shareOfTime;
    if (this.#displaced.has(pooled.key)) pooled.reservedUntil = this.clock.now() + idleMs;
    const awaitsNextJob = isRewindable(pooled) && pooled.sandbox.heldMiB() <= smallSandboxMiBMax;
    pooled.expiry.restart(awaitsNextJob ? Math.max(idleMs, rewindableIdleMs) : idleMs);
    this.memory.release(pooled);
  }

  #grow(pooled: PooledSandbox, use: MemoryUse, grant: (() => void) | undefined): void {
    if (grant === undefined) return this.memory.grow(pooled, use);
    const { onBlocked } = pooled.handle;
    onBlocked?.(true);
    return this.memory.grow(pooled, use, () => {
      onBlocked?.(false);
      grant();
    });
  }

  #observe(pooled: PooledSandbox, event: SandboxEvent): void {
    if (event.type === 'dead' || event.type === 'failed') pooled.sandbox.kill();
    // Frames share a process, so the idle ones have died too, unnoticed.
    if (event.type === 'dead' && event.cause === 'unresponsive') this.killIdle();
    if (event.type === 'results') pooled.hasResults = true;
  }
}
