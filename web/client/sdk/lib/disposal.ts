// Support for `await using`.

/**
 * The key of the method that `await using` calls. Transpilers use the registered symbol in browsers
 * that lack the well-known one.
 */
export const asyncDispose: typeof Symbol.asyncDispose = (Symbol.asyncDispose ??
  Symbol.for('Symbol.asyncDispose')) as typeof Symbol.asyncDispose;
