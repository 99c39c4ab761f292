// `node:timers`.
import { abortError } from './errors.ts';
import { withRefusals } from './refusals.ts';

const setImmediate = (run: (...args: unknown[]) => void, ...args: unknown[]) =>
  setTimeout(run, 0, ...args);

const sleep = (ms?: number, value?: unknown, { signal }: { signal?: AbortSignal } = {}) =>
  new Promise((resolve, reject) => {
    if (signal?.aborted) throw abortError(signal);
    const timer = setTimeout(resolve, ms, value);
    signal?.addEventListener('abort', () => reject((clearTimeout(timer), abortError(signal))));
  });

const promises = { setTimeout: sleep, setImmediate: sleep.bind(undefined, 0) };
const custom = Symbol.for('nodejs.util.promisify.custom');

export default {
  setTimeout: Object.assign(setTimeout.bind(globalThis), { [custom]: sleep }),
  clearTimeout: clearTimeout.bind(globalThis),
  setInterval: setInterval.bind(globalThis),
  clearInterval: clearInterval.bind(globalThis),
  setImmediate: Object.assign(setImmediate, { [custom]: promises.setImmediate }),
  clearImmediate: clearTimeout.bind(globalThis),
  promises: withRefusals('timers/promises', promises),
};
