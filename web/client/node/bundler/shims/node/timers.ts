// `node:timers`.
const setImmediate = (run: (...args: unknown[]) => void, ...args: unknown[]) =>
  setTimeout(run, 0, ...args);

const sleep = (ms?: number, value?: unknown) =>
  new Promise((resolve) => setTimeout(resolve, ms, value));

export default {
  setTimeout: setTimeout.bind(globalThis),
  clearTimeout: clearTimeout.bind(globalThis),
  setInterval: setInterval.bind(globalThis),
  clearInterval: clearInterval.bind(globalThis),
  setImmediate,
  clearImmediate: clearTimeout.bind(globalThis),
  promises: { setTimeout: sleep, setImmediate: (value: unknown) => sleep(0, value) },
};
