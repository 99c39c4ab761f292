// Says when an uncaught error or an unhandled rejection fails its item, as it would end Node.

const mayCallBack =
  /\b(?:async|then|Promise|setTimeout|setInterval|queueMicrotask|addEventListener)\b|(?<!await [\w$.]{0,40})\b(?:checkpoint|read|text)\(/;
/** The promise of the job's own function is awaited. */
const awaitedAsync = /\b(?:export default|const call =) \(?async\b/;
const listensAsInBrowsers =
  /(?:(?<![\w$.])|\b(?:self|globalThis)\.)addEventListener(?:\?\.)?\(\s*['"`](?:error|unhandledrejection)\b/;

/** Marks a bundle in which it is only a package that listens for such errors. */
export const failOnUncaughtMark = 'lull.failItem';

/**
 * The rule costs each item a turn of the event loop, which code without callbacks is spared. It does not
 * apply if `ownCode`, the part that the user wrote, handles such errors as in a browser.
 */
export const failsOnUncaught = (code: string, ownCode = code): boolean =>
  code.includes(failOnUncaughtMark) ||
  (mayCallBack.test(code.replace(awaitedAsync, '')) && !listensAsInBrowsers.test(ownCode));

/** The global, as a registered symbol, that holds the code's `UncaughtListeners`. */
export const uncaughtListenersKey = 'lull.uncaughtListeners';

export type UncaughtOrigin = 'uncaughtException' | 'unhandledRejection';
export type UncaughtListeners = Record<UncaughtOrigin, Set<(...args: unknown[]) => void>>;
