// What a bundle and the sandbox agree on, so that uncaught errors have their effect in Node.

/** Code that contains this asks for Node's rule. Other code gets a browser's, which only logs. */
export const failOnUncaughtMark = 'lull.failItem';

/** The global, as a registered symbol, that holds the code's `UncaughtListeners`. */
export const uncaughtListenersKey = 'lull.uncaughtListeners';

export type UncaughtOrigin = 'uncaughtException' | 'unhandledRejection';
export type UncaughtListeners = Record<UncaughtOrigin, Set<(...args: unknown[]) => void>>;
