// The errors of an item that has left its Python interpreter unusable.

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

export const isInterpreterCrash = (error: { readonly name: string; readonly message: string }) =>
  error.name === 'PythonCrash' || error.message === stackOverflow.message;
