// The RPC client of the port protocol: calls, result streams and keep-alive pings. All pending
// calls reject when the connection ends.
import type { JobMethod } from '../../api/job-methods.ts';
import { cannotSend, LullError, throwIfAborted } from '../errors.ts';
import type { Result, StreamOptions } from '../../api/types.ts';
import {
  concurrentCallsMax,
  concurrentStreamsMax,
  pingEveryMs,
  pingsMissedMax,
  resultsPerPullMax,
  type JobKey,
  type NetMethod,
  type StateUpdate,
  type ToHost,
  type ToPage,
} from './port-protocol.ts';
import { callSemaphore } from '../lib/call-semaphore.ts';
import type { UserRequest } from '../../../protocol/contracts/kernel.ts';
import type { HandlerReply } from '../services/service-backend.ts';

/** The subset of MessagePort that is used. */
export interface Port {
  postMessage(message: unknown): void;
  addEventListener(
    type: 'message' | 'messageerror' | 'close',
    listener: (event: { readonly data?: unknown }) => void,
  ): void;
  start(): void;
  close(): void;
}

export interface PortListener {
  state(state: StateUpdate): void;
  up(persistent: boolean): void;
  /** Answers a request to one of the page's services. */
  request(service: number, request: UserRequest): Promise<HandlerReply>;
  /** The connection has ended; called once. */
  ended(error: LullError): void;
}

export interface CallOptions {
  /** `close` lets the call finish. */
  readonly lingers?: boolean;
  readonly job?: JobKey;
  readonly signal?: AbortSignal | undefined;
  readonly onProgress?: ((done: number, all: number) => void) | undefined;
  readonly onStatus?: ((message: string) => void) | undefined;
}

interface PendingCall {
  resolve(value: unknown): void;
  reject(error: LullError): void;
  readonly options: CallOptions;
}

type Batch = Extract<ToPage, { t: 'results' }>;

const lingerMsMax = 2_000;

export class PortCalls {
  #lingering = 0;
  #closing:
    | { readonly error: LullError; readonly timer: ReturnType<typeof setTimeout> }
    | undefined;
  readonly #pending = new Map<number, PendingCall>();
  readonly #calls = callSemaphore(concurrentCallsMax);
  readonly #streams = callSemaphore(concurrentStreamsMax);
  #next = 1;
  #endError: LullError | undefined;
  #pinged = 0;
  #ponged = 0;
  #ping: ReturnType<typeof setInterval> | undefined;

  constructor(
    private readonly port: Port,
    private readonly listener: PortListener,
  ) {
    port.addEventListener('message', ({ data }) => this.#onMessage(data as ToPage));
    // Only some browsers fire this event; the others rely on pings.
    port.addEventListener('close', () => this.end(connectionLost()));
    port.start();
  }

  /**
   * @throws LullError: the host's fault; 'unreachable' if the host is gone; 'bad-input' if an
   * argument cannot be cloned
   */
  async call(
    method: JobMethod | NetMethod,
    args: readonly unknown[],
    options: CallOptions = {},
  ): Promise<unknown> {
    const { job = null, signal } = options;
    throwIfAborted(signal);
    if (this.#closing !== undefined) throw this.#closing.error;
    if (options.lingers) this.#lingering++;
    const release = await this.#calls.acquire();
    const id = this.#next++;
    const abort = () => this.#send({ t: 'abort', id });
    try {
      throwIfAborted(signal);
      signal?.addEventListener('abort', abort, { once: true });
      return await this.#request(id, { t: 'call', id, method, job, args }, options);
    } finally {
      signal?.removeEventListener('abort', abort);
      release();
      if (options.lingers) this.#endLingering();
    }
  }

  /** Streams a job's results, prefetching one batch. */
  async *results(job: JobKey, options: Required<StreamOptions>): AsyncGenerator<Result, void> {
    const release = await this.#streams.acquire();
    const id = this.#next++;
    const pull = () =>
      this.#request(id, { t: 'pull', id, max: resultsPerPullMax }) as Promise<Batch>;
    try {
      this.#send({ t: 'open', id, job, ...options });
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
      this.#pending.delete(id);
      if (this.#endError === undefined) this.#send({ t: 'shut', id });
      release();
    }
  }

  watch(job: JobKey, on: boolean): void {
    if (this.#endError === undefined) this.#send({ t: 'watch', job, on });
  }

  /** Like `end`, but the port stays open for a moment if calls linger. */
  close(error: LullError): void {
    if (this.#lingering === 0 || this.#endError !== undefined) return this.end(error);
    this.#closing ??= { error, timer: setTimeout(() => this.end(error), lingerMsMax) };
    for (const [id, { options }] of this.#pending)
      if (!options.lingers) this.#take(id)?.reject(error);
  }

  #endLingering(): void {
    if (--this.#lingering === 0 && this.#closing !== undefined) this.end(this.#closing.error);
  }

  /** Ends the connection. Idempotent. */
  end(error: LullError): void {
    if (this.#endError !== undefined) return;
    this.#endError = error;
    clearInterval(this.#ping);
    clearTimeout(this.#closing?.timer);
    this.port.close();
    for (const { reject } of this.#pending.values()) reject(error);
    this.#pending.clear();
    this.listener.ended(error);
  }

  #request(id: number, message: ToHost, options: CallOptions = {}): Promise<unknown> {
    return new Promise((resolve, reject) => {
      if (this.#endError !== undefined) return reject(this.#endError);
      if (this.#closing !== undefined && !options.lingers) return reject(this.#closing.error);
      this.#pending.set(id, { resolve, reject, options });
      try {
        this.port.postMessage(message);
      } catch (error) {
        this.#pending.delete(id);
        reject(cannotSend('An argument', error));
      }
    });
  }

  #send(message: ToHost): void {
    if (this.#endError !== undefined) throw this.#endError;
    this.port.postMessage(message);
  }

  #onMessage(message: ToPage): void {
    // Any message shows that the host is alive.
    this.#ponged = this.#pinged;
    switch (message.t) {
      case 'up':
        // A channel in Node may still deliver this after connect() has given up.
        if (this.#endError !== undefined) return undefined;
        // Until now, the timeout of connect() applied.
        this.#ping ??= setInterval(() => this.#checkAlive(), pingEveryMs);
        this.listener.state(message.state);
        return this.listener.up(message.kept);
      case 'refused':
        return this.end(new LullError(message.fault.code, message.fault.message));
      case 'state':
        return this.listener.state(message.state);
      case 'answer':
        return this.#take(message.id)?.resolve(message.value);
      case 'results':
        return this.#take(message.id)?.resolve(message);
      case 'fault':
        return this.#take(message.id)?.reject(
          new LullError(message.fault.code, message.fault.message),
        );
      case 'progress':
        return this.#pending.get(message.id)?.options.onProgress?.(message.done, message.all);
      case 'status':
        return this.#pending.get(message.id)?.options.onStatus?.(message.sentence);
      case 'request':
        return void this.#reply(message);
      case 'pong':
        return undefined;
    }
  }

  async #reply({ id, service, request }: Extract<ToPage, { t: 'request' }>): Promise<void> {
    const reply = await this.listener.request(service, request);
    if (this.#endError === undefined) this.#send({ t: 'reply', id, reply });
  }

  #take(id: number): PendingCall | undefined {
    const waiting = this.#pending.get(id);
    this.#pending.delete(id);
    return waiting;
  }

  /**
   * Counts missed pings rather than elapsed time, so that a page that was frozen does not declare
   * the host dead.
   */
  #checkAlive(): void {
    if (this.#pinged - this.#ponged >= pingsMissedMax) return this.end(connectionLost());
    this.#send({ t: 'ping', n: ++this.#pinged });
  }
}

const connectionLost = () =>
  new LullError(
    'unreachable',
    'Lost the connection to the site: its frame was removed or crashed.',
  );
