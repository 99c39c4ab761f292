// Replaces the members of the `WebAssembly` namespace, so that nothing leads back to the originals.
const { defineProperty } = Reflect;

export function replaceMember(owner: object, name: string, value: unknown): void {
  defineProperty(owner, name, { value, configurable: true, writable: true });
}

/** Replaces a constructor with one that takes over the old one's prototype. */
export function replaceConstructor(
  wasm: object,
  name: string,
  old: { prototype: object },
  make: (newTarget: new () => unknown, first: unknown, second: unknown) => object,
): void {
  const replaced = function (this: unknown, first: unknown, second: unknown): object {
    if (new.target === undefined)
      throw new TypeError(`WebAssembly.${name} must be invoked with 'new'`);
    return make(new.target as unknown as new () => unknown, first, second);
  };
  defineProperty(replaced, 'name', { value: name });
  defineProperty(replaced, 'prototype', { value: old.prototype, writable: false });
  replaceMember(old.prototype, 'constructor', replaced);
  replaceMember(wasm, name, replaced);
}
