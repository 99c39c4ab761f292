// Implements `node:events` with the package `events`, plus what Node has added since.
import type { EventEmitter as Emitter } from 'node:events';
import Base from 'events/events.js';
import { abortError } from './errors.ts';

type Listener = (...args: unknown[]) => unknown;
type Source = Emitter | EventTarget;
interface Options {
  readonly signal?: AbortSignal;
  readonly close?: readonly string[];
  readonly highWaterMark?: number;
}

const [errorMonitor, captureRejectionSymbol] = [
  Symbol('events.errorMonitor'),
  Symbol.for('nodejs.rejection'),
];
const captures = Symbol('captures');
const { emit } = Base.prototype as { emit: (this: Emitter, ...args: unknown[]) => boolean };

/** `EventEmitter` is not a class, because older packages call it on an object of their own. */
function EventEmitter(this: Emitter, options?: { captureRejections?: boolean }): void {
  Reflect.apply(Base, this, []);
  if (options?.captureRejections || statics.captureRejections) Reflect.set(this, captures, true);
}

EventEmitter.prototype = Object.assign(Base.prototype, {
  constructor: EventEmitter,
  emit(this: Emitter, type: string, ...args: unknown[]): boolean {
    if (type === 'error') emit.call(this, errorMonitor, ...args);
    if (type === 'error' || !(captures in this)) return emit.call(this, type, ...args);
    const listeners = this.rawListeners(type) as Listener[];
    const handler = Reflect.get(this, captureRejectionSymbol) as Listener | undefined;
    for (const listener of listeners)
      Promise.resolve(listener.apply(this, args)).catch((error: unknown) =>
        handler ? handler.call(this, error, type, ...args) : this.emit('error', error),
      );
    return listeners.length > 0;
  },
  listenerCount(this: Emitter, type: string, listener?: Listener): number {
    const all = Base.prototype.listeners.call(this, type);
    return listener ? all.filter((one) => one === listener).length : all.length;
  },
});

/** Adds a listener, and returns the function that removes it. */
function listen(source: Source, type: string, listener: Listener): () => void {
  if ('on' in source) source.on(type, listener);
  else source.addEventListener(type, listener);
  return () =>
    'on' in source
      ? source.removeListener(type, listener)
      : source.removeEventListener(type, listener);
}

/**
 * Listens for an event, and for what ends the wait for it. Returns the function that stops
 * listening.
 */
function watch(
  source: Source,
  type: string,
  { signal }: Options,
  onEvent: Listener,
  fail: Listener,
) {
  if (signal?.aborted) throw abortError(signal);
  const removers = [listen(source, type, onEvent)];
  if (type !== 'error' && 'on' in source) removers.push(listen(source, 'error', fail));
  if (signal) removers.push(listen(signal, 'abort', () => fail(abortError(signal))));
  return () => removers.forEach((remove) => remove());
}

const once = (source: Source, type: string, options: Options = {}) =>
  new Promise((resolve, reject) => {
    const stop = watch(
      source,
      type,
      options,
      (...args) => resolve((stop(), args)),
      (error) => reject((stop(), error)),
    );
  });

function on(source: Source, type: string, options: Options = {}): AsyncIterableIterator<unknown> {
  const flow = source as { pause?(): void; resume?(): void };
  const events: unknown[] = [];
  const waiting: ((result: Promise<IteratorResult<unknown>>) => void)[] = [];
  let [isPaused, isDone, errors] = [false, false, [] as unknown[]];
  async function next(): Promise<IteratorResult<unknown>> {
    if (events.length > 0) return { value: events.shift(), done: false };
    if (errors.length > 0) throw errors.pop();
    if (isDone) return { value: undefined, done: true };
    const result = new Promise<IteratorResult<unknown>>((resolve) => waiting.push(resolve));
    if (isPaused) [isPaused] = [false, flow.resume?.()];
    return result;
  }
  function end(...thrown: unknown[]) {
    [isDone, errors] = [true, thrown];
    for (const remove of removers) remove();
    for (const resolve of waiting.splice(0)) resolve(next());
    return Promise.resolve({ value: undefined, done: true as const });
  }
  function onEvent(...args: unknown[]): void {
    events.push(args);
    waiting.shift()?.(next());
    if (!isPaused && events.length > (options.highWaterMark ?? Infinity))
      [isPaused] = [true, flow.pause?.()];
  }
  const removers = [
    watch(source, type, options, onEvent, (error) => end(error)),
    ...(options.close ?? []).map((name) => listen(source, name, () => end())),
  ];
  const iterator = {
    next,
    return: () => end(),
    throw: end,
    [Symbol.asyncIterator]: () => iterator,
  };
  return iterator;
}

const statics = Object.assign(EventEmitter, {
  EventEmitter,
  once,
  on,
  errorMonitor,
  captureRejectionSymbol,
  captureRejections: false,
  usingDomains: false,
  init: Reflect.get(Base, 'init') as unknown,
  listenerCount: (emitter: Emitter, type: string) => emitter.listenerCount(type),
  getEventListeners: (emitter: Emitter, type: string) => emitter.listeners(type),
  getMaxListeners: (emitter: Emitter) => emitter.getMaxListeners(),
  setMaxListeners(count: number, ...sources: Source[]): void {
    if (sources.length === 0) Base.defaultMaxListeners = count;
    for (const source of sources) if ('on' in source) source.setMaxListeners(count);
  },
});

export default Object.defineProperty(
  statics,
  'defaultMaxListeners',
  Object.getOwnPropertyDescriptor(Base, 'defaultMaxListeners')!,
);
