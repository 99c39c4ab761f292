// Observes WebAssembly memories and large buffers as they are created or grow. Browsers tell a
// Worker nothing about its memory, and offer no way to observe other objects.

/** `owner` now has this size. Its new pages take no memory until they are written. */
export type OnAllocation = (owner: object, bytes: number) => void;

type Constructor = new (...args: unknown[]) => object;

/** Tracking smaller buffers would slow the code that uses many. */
const trackedBytesMin = 256_000;

const { apply, construct, defineProperty, getOwnPropertyDescriptor, getPrototypeOf } = Reflect;

function getterOf<T>(prototype: object, name: string): (owner: unknown) => T {
  const get = getOwnPropertyDescriptor(prototype, name)!.get!;
  return (owner) => apply(get, owner, []) as T;
}

/** Call it once, before an engine or untrusted code can retain the originals. */
export function watchAllocations(scope: typeof globalThis, onAllocation: OnAllocation): void {
  const TypedArray = getPrototypeOf(scope.Uint8Array) as Constructor;
  const bufferOf = getterOf<object>(TypedArray.prototype, 'buffer');
  const viewBytesOf = getterOf<number>(TypedArray.prototype, 'byteLength');
  const bytesOf = getterOf<number>(scope.ArrayBuffer.prototype, 'byteLength');
  const onBuffer = (buffer: object) => {
    if (bytesOf(buffer) >= trackedBytesMin) onAllocation(buffer, bytesOf(buffer));
  };
  const onArray = (array: object, source?: unknown) => {
    if (viewBytesOf(array) >= trackedBytesMin && bufferOf(array) !== source)
      onBuffer(bufferOf(array));
  };
  // Methods such as `slice` and `map` call these constructors too.
  for (const name of Object.getOwnPropertyNames(scope))
    if (name.endsWith('Array') && getPrototypeOf(Reflect.get(scope, name)) === TypedArray)
      watchConstructor(scope, name, onArray);
  watchConstructor(scope, 'ArrayBuffer', onBuffer);
  watchMethod(scope.ArrayBuffer.prototype, 'resize', onBuffer);
  for (const name of ['toSorted', 'toReversed', 'with'])
    watchMethod(TypedArray.prototype, name, (_, copy) => onArray(copy));
  if (scope.WebAssembly !== undefined) watchMemories(scope.WebAssembly, onAllocation);
}

/** Growth by a module's own instruction shows when JavaScript next reads the memory. */
function watchMemories({ Memory }: typeof WebAssembly, onAllocation: OnAllocation): void {
  const bufferOf = getterOf<ArrayBuffer>(Memory.prototype, 'buffer');
  const measure = (memory: object) => {
    const buffer = bufferOf(memory);
    onAllocation(memory, buffer.byteLength);
    return buffer;
  };
  defineProperty(Memory.prototype, 'buffer', {
    get(this: object) {
      return measure(this);
    },
  });
  watchMethod(Memory.prototype, 'grow', measure);
}

function watchConstructor(
  scope: object,
  name: string,
  onCreated: (created: object, source: unknown) => void,
): void {
  const Native = Reflect.get(scope, name) as Constructor;
  // A plain function is several times faster than a Proxy.
  function Watched(source: unknown, second: unknown, third: unknown): object {
    if (new.target === undefined) throw new TypeError(`Constructor ${name} requires 'new'`);
    const created: object =
      new.target === Watched
        ? new Native(source, second, third)
        : construct(Native, [source, second, third], new.target);
    onCreated(created, source);
    return created;
  }
  Object.defineProperties(Watched, Object.getOwnPropertyDescriptors(Native));
  Object.setPrototypeOf(Watched, getPrototypeOf(Native));
  defineProperty(Native.prototype, 'constructor', { value: Watched });
  defineProperty(scope, name, { value: Watched });
}

function watchMethod(
  prototype: object,
  name: string,
  onCalled: (receiver: object, result: object) => void,
): void {
  const native = Reflect.get(prototype, name) as ((...args: unknown[]) => object) | undefined;
  if (native === undefined) return;
  defineProperty(prototype, name, {
    value(this: object, ...args: unknown[]) {
      const result = apply(native, this, args);
      onCalled(this, result);
      return result;
    },
  });
}
