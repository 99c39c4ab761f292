/**
 * An object that works with `await using`. Unlike `AsyncDisposable`, this also compiles in a
 * project whose libraries lack that feature.
 */
export type AutoClosing = {
  [
    Key in SymbolConstructor extends { readonly asyncDispose: infer Found extends symbol }
      ? Found
      : never
  ]: () => Promise<void>;
};
