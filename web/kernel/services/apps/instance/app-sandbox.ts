// A replica's sandbox. It stays open between calls, so that the app's state carries over.
import { concatBytes } from '../../../../lib/bytes/bytes.ts';
import type { Layer } from '../../../../protocol/jobs/syscall-layer-types.ts';
import { failure, success } from '../../../../lib/outcome.ts';
import type { ResourceUsage } from '../../../../protocol/usage/resource-usage.ts';
import { encodePlain } from '../../../../lib/encoding/value-codec.ts';
import type { Sandbox, SandboxInstance } from '../../../../platform/ports.ts';
import {
  appResponseBytesMax,
  unsaveableStateError,
  type AppId,
  type AppItem,
} from '../../../../protocol/app-schemas.ts';
import type {
  FileRange,
  SandboxEvent,
  SandboxJob,
} from '../../../../protocol/sandbox/sandbox-types.ts';
import type { LoadTimeouts } from '../../../../protocol/sandbox/load-timeouts.ts';
import { sandboxMiB } from '../../../../protocol/sandbox/sandbox-size.ts';
import type { AppMemory } from './app-memory.ts';
import type { CoreLeases } from './core-leases.ts';

/** The sandbox and its state are gone. `done`: how many items had completed. */
export class SandboxLostError extends Error {
  constructor(
    readonly done: number,
    message: string,
  ) {
    super(message);
  }
}

/** This tab stopped the sandbox, which says nothing about the app. */
export class SandboxStoppedError extends SandboxLostError {
  constructor(done: number) {
    super(done, 'The sandbox was stopped.');
  }
}

export const isSandboxStopped = (error: unknown): boolean => error instanceof SandboxStoppedError;

export interface AppItemResult {
  /** An encoded value; empty if there is an `error`. */
  readonly data: Uint8Array;
  readonly error: string | undefined;
  readonly used: ResourceUsage;
}

export const messageOf = (error: unknown): string =>
  error instanceof Error ? error.message : String(error);

export interface AppSandboxDeps {
  readonly cores: CoreLeases;
  readonly memory: AppMemory;
  readonly loadTimeouts: LoadTimeouts;
}

export class AppSandbox {
  #sandbox: SandboxInstance | undefined;
  #next = 0;
  #items: readonly AppItem[] = [];
  #results: AppItemResult[] = [];
  #waiting: { resolve(): void; reject(error: SandboxLostError): void } | undefined;
  #lost: SandboxLostError | undefined;

  constructor(
    private readonly app: AppId,
    private readonly deps: AppSandboxDeps,
  ) {}

  /** @throws SandboxLostError if the code cannot be loaded or no sandbox can be opened */
  open(
    sandbox: Sandbox,
    job: SandboxJob,
    read: (range: FileRange) => Promise<readonly Uint8Array[]>,
  ): Promise<void> {
    // The program must not see a read fail: it may succeed on another member, and their states
    // would diverge.
    const readOrDie = (range: FileRange) =>
      read(range).then(success, (error: unknown) => {
        this.kill(messageOf(error));
        return failure('not-found', messageOf(error));
      });
    const isWebKit = sandbox.webKit?.() !== undefined;
    const load = async () => {
      void this.deps.memory.reserve(this, sandboxMiB(job, 0, isWebKit));
      if (this.#lost !== undefined) return;
      const opened = await sandbox.open(this.deps.loadTimeouts.applyTo(this.app, job), {
        event: (event) => this.#onEvent(event),
        read: readOrDie,
        grow: ({ bytes }, grant) =>
          void this.deps.memory.reserve(this, sandboxMiB(job, bytes, isWebKit)).then(grant),
      });
      if (opened.ok) this.#sandbox = opened.value;
      else this.kill(opened.fault.message);
      if (this.#lost !== undefined) this.#sandbox?.kill();
    };
    return this.deps.cores.use(() => this.#startAndWait(load));
  }

  /** Only between `open` and the first item, so that all replicas have the same layers. */
  setLayers(layers: readonly Layer[]): void {
    this.#sandbox!.setLayers(layers);
  }

  /**
   * Runs the items in order. `careful`: each is reported separately, so that it can be blamed and
   * metered.
   * @throws SandboxLostError
   */
  async run(items: readonly AppItem[], careful = true): Promise<AppItemResult[]> {
    if (items.length === 0) return [];
    const first = this.#next;
    this.#next += items.length;
    this.#items = items;
    const encoded = items.map((item) => encodePlain(item));
    let end = 0;
    const ends = Uint32Array.from(encoded, ({ length }) => (end += length));
    const inputs = {
      kind: 'packed',
      encoding: 'value',
      bytes: concatBytes(encoded),
      ends,
    } as const;
    await this.deps.cores.use(() =>
      this.#startAndWait(() =>
        this.#sandbox!.run({ first, end: this.#next, offset: 0, inputs, careful }),
      ),
    );
    this.#items = [];
    return this.#results.splice(0);
  }

  /** @throws Error with what the program threw, or SandboxLostError */
  async runOne(item: AppItem): Promise<Uint8Array> {
    const { data, error } = (await this.run([item]))[0]!;
    if (error !== undefined) throw new Error(error);
    return data;
  }

  /** Works at any time, also while the code loads. `failure`: what went wrong, if anything did. */
  kill(failure?: string): void {
    const done = this.#results.length;
    this.#lost ??=
      failure === undefined ? new SandboxStoppedError(done) : new SandboxLostError(done, failure);
    this.#sandbox?.kill();
    this.deps.memory.release(this);
    this.#waiting?.reject(this.#lost);
  }

  #startAndWait(start: () => unknown): Promise<void> {
    return new Promise((resolve, reject) => {
      this.#waiting = { resolve, reject };
      if (this.#lost === undefined) start();
      else reject(this.#lost);
    });
  }

  #onEvent(event: SandboxEvent): void {
    this.deps.loadTimeouts.observe(this.app, event);
    if (event.type === 'ready' || event.type === 'finished') this.#waiting?.resolve();
    if (event.type === 'failed')
      this.kill(`The code cannot be loaded. ${event.error.name}: ${event.error.message}`);
    if (event.type === 'dead') this.kill(event.message);
    if (event.type !== 'results') return;
    const { bytes, ends, errors, first, tookMs, metered } = event.results;
    for (const [position, end] of ends.entries()) {
      const from = ends[position - 1] ?? 0;
      const thrown = errors.find(({ index }) => index === first + position);
      const item = this.#items[this.#results.length];
      // The call has changed the state, so only a new sandbox can undo it.
      if (thrown?.name === unsaveableStateError && item?.kind === 'call' && item.isNew === true)
        return this.kill(thrown.message);
      const isTooLarge = item?.kind === 'call' && end - from > appResponseBytesMax;
      const error = isTooLarge
        ? 'The answer has more than 1 MiB.'
        : thrown && `${thrown.name}: ${thrown.message}`;
      const used = { ...(position === 0 && metered?.used), cpuMs: tookMs[position] };
      this.#results.push({
        data: bytes.slice(from, error === undefined ? end : from),
        error,
        used,
      });
    }
  }
}
