// `process`, as bundlers for browsers have it. It tells nothing about the donor or the submitter.
import { defer } from './callbacks.ts';

const nanoseconds = () => BigInt(Math.round(performance.now() * 1e6));

function hrtime([seconds, rest] = [0, 0]): [number, number] {
  const elapsed = Number(nanoseconds()) - seconds * 1e9 - rest;
  return [Math.floor(elapsed / 1e9), elapsed % 1e9];
}

const output = {
  write(text: unknown): boolean {
    console.log(String(text).replace(/\n$/, ''));
    return true;
  },
};

type Listener = (...args: unknown[]) => void;

/** Provided by worker/sandbox/job-loader.ts, for uncaught errors. No other event ever happens. */
const listenersOf = (event: string) =>
  (
    Reflect.get(globalThis, Symbol.for('lull.uncaughtListeners')) as
      | Partial<Record<string, Set<Listener>>>
      | undefined
  )?.[event];

function on<T>(this: T, event: string, listener: Listener): T {
  listenersOf(event)?.add(listener);
  return this;
}

function off<T>(this: T, event: string, listener: Listener): T {
  const listeners = listenersOf(event);
  for (const one of listeners ?? [])
    if (one === listener || Reflect.get(one, 'listener') === listener) listeners!.delete(one);
  return this;
}

function once<T>(this: T, event: string, listener: Listener): T {
  const wrapper: Listener = (...args) => {
    off(event, wrapper);
    listener(...args);
  };
  on(event, Object.assign(wrapper, { listener }));
  return this;
}

export default {
  browser: true,
  platform: 'browser',
  version: '',
  versions: {},
  env: {},
  argv: [],
  stdout: output,
  stderr: { ...output },
  cwd: () => '/',
  nextTick: defer,
  hrtime: Object.assign(hrtime, { bigint: nanoseconds }),
  emitWarning: (warning: unknown) => console.warn(warning),
  on,
  once,
  off,
  removeListener: off,
};
