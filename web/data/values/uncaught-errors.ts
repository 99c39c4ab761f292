// The names on which a bundle and the sandbox agree, so that uncaught errors act as in Node.

/**
 * Code that contains this mark fails on an uncaught error, as in Node. Other code only logs it, as
 * in a browser.
 */
export const failOnUncaughtMark = 'lull.failItem';

/** The global, as a registered symbol, that holds the code's `UncaughtListeners`. */
export const uncaughtListenersKey = 'lull.uncaughtListeners';

export type UncaughtOrigin = 'uncaughtException' | 'unhandledRejection';
export type UncaughtListeners = Record<UncaughtOrigin, Set<(...args: unknown[]) => void>>;
