// After each library, Emscripten searches its whole table of symbols (the GOT) for unresolved ones.
// For SciPy's hundred libraries, that is over a third of the time to install them.

interface Linker {
  /** The value is -1 until the symbol is resolved, and never again. */
  readonly GOT: Record<string, { readonly value: number }>;
  _emscripten_dlopen_promise(path: number, flags: number): number;
}

/** Moves resolved symbols to the table's prototype, where lookups find them but searches do not. */
export function speedUpLinking(module: object): void {
  const linker = module as Linker;
  const { GOT, _emscripten_dlopen_promise: link } = linker;
  const resolved: Linker['GOT'] = {};
  Object.setPrototypeOf(GOT, resolved);
  linker._emscripten_dlopen_promise = (path, flags) => {
    for (const [name, entry] of Object.entries(GOT)) {
      if (entry.value === -1) continue;
      resolved[name] = entry;
      delete GOT[name];
    }
    return link(path, flags);
  };
}
