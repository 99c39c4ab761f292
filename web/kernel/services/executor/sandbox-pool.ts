// Pools this tab's sandboxes. One that has finished a run stays open for a while for the next run
// of the same job. It is never reused for another job.
import { evictOldest } from '../../lib/collections/evict-oldest.ts';
import { failure, success, type Outcome } from '../../lib/outcome.ts';
import { hasTrait } from '../../lib/jobs/runtimes.ts';
import type { Cancel, Clock, Sandbox, SandboxHost, SandboxInstance } from '../../platform.ts';
import type {
  EngineKind,
  Pace,
  ProbeMeasurement,
  SandboxError,
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../../protocol/sandbox/sandbox-types.ts';

export const idleSandboxMs = 10_000;
const sizedJobsMax = 64;

type Listener = (event: SandboxEvent) => void;

/** A sandbox with its code loaded, in use by one run. */
export interface LoadedSandbox {
  run(span: SandboxSpan, listen: Listener): void;
  preload(chunks: readonly Uint8Array[]): void;
  save: SandboxInstance['save'];
  setLayers: SandboxInstance['setLayers'];
  /** Returns it to the pool for the next run of the same job. It must have finished its span. */
  release(): void;
  kill(): void;
}

export type SandboxLoadResult =
  | { readonly state: 'ready'; readonly sandbox: LoadedSandbox }
  | { readonly state: 'unloadable'; readonly error: SandboxError; readonly timedOut: boolean }
  /** It died while loading, or needed a shared file that is unavailable. */
  | { readonly state: 'died' | 'no-data'; readonly message: string };

interface IdleSandbox {
  readonly key: string;
  readonly instance: SandboxInstance;
  readonly cancelIdle: Cancel;
  readonly sandbox: LoadedSandbox;
}

/** A job's code, and the reader for its shared files. */
export interface LoadableJob {
  readonly job: SandboxJob;
  readonly read: NonNullable<SandboxHost['read']>;
}

/**
 * Lets the caller of `acquire` abort: `kill` works immediately, even while the sandbox is still
 * loading.
 */
export class SandboxHandle {
  #instance: SandboxInstance | undefined;
  killed = false;

  kill(): void {
    this.killed = true;
    this.#instance?.kill();
  }
  attach(instance: SandboxInstance): void {
    this.#instance = instance;
    if (this.killed) instance.kill();
  }
}

export class SandboxPool {
  readonly #idle: IdleSandbox[] = [];
  readonly #loadTimeouts = new Map<string, number>();
  readonly #itemBytes = new Map<string, number>();
  #latest: EngineKind | undefined;

  /** `pace` is read at the start of every span. */
  constructor(
    private readonly sandbox: Sandbox,
    private readonly clock: Clock,
    private readonly pace: () => Pace,
    private readonly onProbe: (measurement: ProbeMeasurement) => void,
  ) {}

  /**
   * Returns an idle sandbox for `key`, or opens a new one. Killing `handle` may leave the promise
   * unsettled.
   */
  async acquire(
    key: string,
    code: LoadableJob,
    handle: SandboxHandle,
  ): Promise<Outcome<SandboxLoadResult>> {
    const at = this.#idle.findIndex((idle) => idle.key === key);
    const idle = at >= 0 ? this.#idle.splice(at, 1)[0] : undefined;
    if (idle !== undefined) {
      idle.cancelIdle();
      handle.attach(idle.instance);
      return success({ state: 'ready', sandbox: idle.sandbox });
    }
    // Frees the memory of sandboxes that are idle for other jobs.
    this.killIdle();
    return this.#open(key, code, handle);
  }

  /**
   * Starts an engine for a job like the latest, since one often follows another. At most once per
   * sandbox that was opened.
   */
  prestart(): void {
    if (this.#latest !== undefined && hasTrait(this.#latest.runtime, 'prestarts'))
      this.sandbox.prestart?.(this.#latest);
    this.#latest = undefined;
  }

  /** The mean size of the latest results for `key`. */
  itemBytes(key: string): number | undefined {
    return this.#itemBytes.get(key);
  }

  noteItemBytes(key: string, bytes: number): void {
    evictOldest(this.#itemBytes.set(key, bytes), sizedJobsMax);
  }

  killIdle(): void {
    for (const { instance, cancelIdle } of this.#idle.splice(0)) {
      cancelIdle();
      instance.kill();
    }
  }

  #open(
    key: string,
    { job, read }: LoadableJob,
    handle: SandboxHandle,
  ): Promise<Outcome<SandboxLoadResult>> {
    const { runtime, memoryMiB } = job;
    this.#latest = { runtime, ...(memoryMiB !== undefined && { memoryMiB }) };
    const loadTimeouts = this.#loadTimeouts.get(key) ?? 0;
    return new Promise((resolve) => {
      let listen: Listener = (event) => {
        if (event.type === 'failed' && event.timedOut) {
          this.#loadTimeouts.set(key, loadTimeouts + 1);
          evictOldest(this.#loadTimeouts, 256);
        }
        if (event.type === 'ready') resolve(success({ state: 'ready', sandbox }));
        if (event.type === 'failed')
          resolve(
            success({ state: 'unloadable', error: event.error, timedOut: event.timedOut === true }),
          );
        if (event.type === 'dead') {
          const state = event.cause === 'no-data' ? 'no-data' : 'died';
          resolve(success({ state, message: event.message }));
        }
      };
      let instance: SandboxInstance | undefined;
      const sandbox: LoadedSandbox = {
        run: (span, next) => {
          listen = next;
          instance?.run({ ...span, pace: this.pace() });
        },
        preload: (chunks) => instance!.preload?.(chunks),
        save: (stay) => instance!.save(stay),
        setLayers: (layers) => instance!.setLayers(layers),
        release: () => {
          const opened = instance;
          if (opened === undefined) return;
          // A sandbox that dies while idle must not be reused.
          listen = (event) => {
            if (event.type === 'dead') this.#drop(opened);
          };
          // It must outlast the core's cooldown, or all the allowed time would go into loading.
          const idleMs = (idleSandboxMs * 100) / this.pace().shareOfTime;
          const cancelIdle = this.clock.after(idleMs, () => {
            this.#drop(opened);
            opened.kill();
          });
          this.#idle.push({ key, instance: opened, cancelIdle, sandbox });
        },
        kill: () => instance?.kill(),
      };
      void this.sandbox
        .open(loadTimeouts > 0 ? { ...job, loadTimeouts } : job, {
          event: (event) => listen(event),
          probe: this.onProbe,
          read,
        })
        .then(
          (opened) => {
            if (!opened.ok) return resolve(opened);
            instance = opened.value;
            return handle.attach(instance);
          },
          (error: unknown) =>
            resolve(failure('internal', `The sandbox could not be opened: ${String(error)}`)),
        );
    });
  }

  #drop(instance: SandboxInstance): void {
    const at = this.#idle.findIndex((idle) => idle.instance === instance);
    if (at >= 0) this.#idle.splice(at, 1)[0]?.cancelIdle();
  }
}
