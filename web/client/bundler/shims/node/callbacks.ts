// Provides `process.nextTick`, through which Node's modules call back.

export function defer<Args extends unknown[]>(
  callback: (...args: Args) => void,
  ...args: Args
): void {
  queueMicrotask(() => callback(...args));
}
