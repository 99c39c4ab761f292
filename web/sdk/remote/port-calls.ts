// The RPC client of the port protocol: calls, result streams and keep-alive pings. All pending calls reject when the connection ends.
import type { JobMethod } from '../../api/job-methods.ts';
import { badInput, LullError, throwIfAborted } from '../errors.ts';
import type { Result } from '../types.ts';
import {
  callsAtOnceMax,
  laterMethods,
  pingEveryMs,
  pingsMissedMax,
  resultsPerPullMax,
  streamsAtOnceMax,
  type JobKey,
  type ResultOrder,
  type NetMethod,
  type State,
  type ToHost,
  type ToPage,
} from './port-protocol.ts';
import { Turns } from '../turns.ts';

/** The subset of MessagePort that is used. */
export interface Port {
  postMessage(message: unknown): void;
  addEventListener(type: 'message' | 'messageerror' | 'close', listener: (event: { readonly data?: unknown }) => void): void;
  start(): void;
  close(): void;
}

export interface PortListener {
  state(state: State): void;
  up(kept: boolean): void;
  /** The connection has ended; called once. */
  ended(error: LullError): void;
}

export interface CallOptions {
  readonly job?: JobKey;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((done: number, all: number) => void) | undefined;
  readonly onStatus?: ((sentence: string) => void) | undefined;
}

interface Waiting {
  resolve(value: unknown): void;
  reject(error: LullError): void;
  readonly options: CallOptions;
}

interface Batch {
  readonly results: readonly Result[];
  readonly over: boolean;
}

export class PortCalls {
  readonly #waiting = new Map<number, Waiting>();
  readonly #calls = new Turns(callsAtOnceMax);
  readonly #streams = new Turns(streamsAtOnceMax);
  #next = 1;
  #methods: readonly string[] | undefined;
  #over: LullError | undefined;
  #pinged = 0;
  #ponged = 0;
  readonly #ping: ReturnType<typeof setInterval>;

  constructor(
    private readonly port: Port,
    private readonly listener: PortListener,
  ) {
    port.addEventListener('message', ({ data }) => this.#hear(data as ToPage));
    // Only some browsers fire this event; the others rely on pings.
    port.addEventListener('close', () => this.end(gone()));
    port.start();
    this.#ping = setInterval(() => this.#look(), pingEveryMs);
  }

  /** An installed package may be newer than the site. */
  supports(method: JobMethod | NetMethod | 'encoded-completed'): boolean {
    return this.#methods?.includes(method) ?? !laterMethods.includes(method);
  }

  /** @throws LullError: the host's fault; 'unreachable' if the host is gone; 'bad-input' if an argument cannot be cloned */
  async call(method: JobMethod | NetMethod, args: readonly unknown[], options: CallOptions = {}): Promise<unknown> {
    const { job = null, signal } = options;
    throwIfAborted(signal);
    if (!this.supports(method)) throw new LullError('not-built', `The site runs an older version of Lull, which has no ${method}().`);
    const leave = await this.#calls.enter();
    const id = this.#next++;
    const abort = () => this.#send({ t: 'abort', id });
    try {
      throwIfAborted(signal);
      signal?.addEventListener('abort', abort, { once: true });
      return await this.#ask(id, { t: 'call', id, method, job, args }, options);
    } finally {
      signal?.removeEventListener('abort', abort);
      leave();
    }
  }

  /** Streams a job's results, prefetching one batch. */
  async *results(job: JobKey, order: ResultOrder): AsyncGenerator<Result, void> {
    const leave = await this.#streams.enter();
    const id = this.#next++;
    const pull = () => this.#ask(id, { t: 'pull', id, max: resultsPerPullMax }) as Promise<Batch>;
    try {
      this.#send({ t: 'open', id, job, order });
      let ahead = pull();
      for (;;) {
        const { results, over } = await ahead;
        if (!over) {
          ahead = pull();
          // The reader may stop before it awaits this batch.
          ahead.catch(() => undefined);
        }
        yield* results;
        if (over) return;
      }
    } finally {
      this.#waiting.delete(id);
      if (this.#over === undefined) this.#send({ t: 'shut', id });
      leave();
    }
  }

  watch(job: JobKey, on: boolean): void {
    if (this.#over === undefined) this.#send({ t: 'watch', job, on });
  }

  /** Ends the connection. Idempotent. */
  end(error: LullError): void {
    if (this.#over !== undefined) return;
    this.#over = error;
    clearInterval(this.#ping);
    this.port.close();
    for (const { reject } of this.#waiting.values()) reject(error);
    this.#waiting.clear();
    this.listener.ended(error);
  }

  #ask(id: number, message: ToHost, options: CallOptions = {}): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#over !== undefined) return reject(this.#over);
      this.#waiting.set(id, { resolve, reject, options });
      try {
        this.port.postMessage(message);
      } catch (error) {
        this.#waiting.delete(id);
        reject(badInput(`An argument cannot be sent: ${error instanceof Error ? error.message : String(error)}.`, { cause: error }));
      }
    });
  }

  #send(message: ToHost): void {
    if (this.#over !== undefined) throw this.#over;
    this.port.postMessage(message);
  }

  #hear(message: ToPage): void {
    // Any message shows that the host is alive.
    this.#ponged = this.#pinged;
    switch (message.t) {
      case 'up':
        this.#methods = message.methods;
        this.listener.state(message.state);
        return this.listener.up(message.kept);
      case 'refused':
        return this.end(new LullError(message.fault.code, message.fault.message));
      case 'state':
        return this.listener.state(message.state);
      case 'answer':
        return this.#take(message.id)?.resolve(message.value);
      case 'results':
        return this.#take(message.id)?.resolve({ results: message.results, over: message.over } satisfies Batch);
      case 'fault':
        return this.#take(message.id)?.reject(new LullError(message.fault.code, message.fault.message));
      case 'progress':
        return this.#waiting.get(message.id)?.options.onProgress?.(message.done, message.all);
      case 'status':
        return this.#waiting.get(message.id)?.options.onStatus?.(message.sentence);
      case 'pong':
        return undefined;
    }
  }

  #take(id: number): Waiting | undefined {
    const waiting = this.#waiting.get(id);
    this.#waiting.delete(id);
    return waiting;
  }

  /** Counts missed pings rather than elapsed time, so that a page that was frozen does not declare the host dead. */
  #look(): void {
    if (this.#pinged - this.#ponged >= pingsMissedMax) return this.end(gone());
    this.#send({ t: 'ping', n: ++this.#pinged });
  }
}

const gone = () => new LullError('unreachable', 'Lost the connection to the site: its frame was removed or crashed.');
