// Support for `await using`.

/** Transpilers use the registered symbol in browsers that lack the well-known one. */
export const asyncDispose: typeof Symbol.asyncDispose = (Symbol.asyncDispose ??
  Symbol.for('Symbol.asyncDispose')) as typeof Symbol.asyncDispose;
