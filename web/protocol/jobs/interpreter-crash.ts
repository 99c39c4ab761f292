// The errors of an item that has left its interpreter unusable.

export const pythonCrash = (message: string) => ({
  name: 'PythonCrash',
  message: `Python itself crashed: ${message}`,
  stack: '',
});

export const stackOverflow = {
  name: 'RecursionError',
  message:
    "The browser's stack is full. Recursion through built-ins such as sum() or map() ends after a few hundred levels: use a for loop there. So does freeing over 1 000 linked objects: unlink them in a loop.",
  stack: '',
};

/** A RecursionError that Python itself raises has a traceback, and does no harm. */
export const isInterpreterCrash = (error: { readonly name: string; readonly stack: string }) =>
  error.name === 'PythonCrash' || (error.name === stackOverflow.name && error.stack === '');

/**
 * Not the item's outcome: the executor runs it again in a new sandbox. The old one gives all later
 * items this error too.
 */
export const spentInterpreter = {
  name: 'SpentInterpreter',
  message: 'Earlier items have used up this interpreter. A donor would continue in a fresh one.',
  stack: '',
};

/** The name of such an error after an uncaught one, which its message describes. */
export const spentByUncaught = 'SpentByUncaughtError';

export const isSpentInterpreter = (error: { readonly name: string }) =>
  error.name === spentInterpreter.name || error.name === spentByUncaught;
