// Node exits if a callback throws. A browser only logs the error, and the item would go on without
// that callback's work.
type FailItem = (error: unknown) => void;

/** Calls `callback` in a microtask. If it throws, the current item fails. */
export function defer<Args extends unknown[]>(
  callback: (...args: Args) => void,
  ...args: Args
): void {
  queueMicrotask(() => {
    try {
      callback(...args);
    } catch (error) {
      // From worker/engines/js.ts. Apps and reduce steps have no items.
      (Reflect.get(globalThis, Symbol.for('lull.failItem')) as FailItem | undefined)?.(error);
      throw error;
    }
  });
}
