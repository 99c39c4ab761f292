// Node's Buffer as a value. As a plain Uint8Array it would answer `toString()` and `slice()`
// differently, so it stays a Buffer: Node's, a bundle's, or else the stand-in below.

declare const Buffer: unknown;
declare const TextDecoder: new (
  label: string,
  options: object,
) => { decode(bytes: Uint8Array): string };

function refuse(method: string): never {
  throw new TypeError(
    `This Buffer has no ${method} outside Node. Send its text or a Uint8Array instead, or run a module that imports node:buffer.`,
  );
}

/** Each method either answers as Node's does, or throws. */
class BufferStandIn extends Uint8Array {
  override toString(encoding = 'utf8', start?: number, end?: number): string {
    if (!/^utf-?8$/i.test(encoding)) refuse(`toString('${encoding}')`);
    const bytes = this.subarray(Math.max(0, start ?? 0), Math.max(0, end ?? this.length));
    return new TextDecoder('utf-8', { ignoreBOM: true }).decode(bytes);
  }

  override slice(start?: number, end?: number): Uint8Array<ArrayBuffer> {
    return this.subarray(start, end);
  }

  toJSON(): object {
    return { type: 'Buffer', data: [...this] };
  }
}

const define = (name: string, value: (this: Uint8Array, ...args: unknown[]) => unknown) =>
  Object.defineProperty(BufferStandIn.prototype, name, { value, writable: true });
const wideTypes = 'UInt Int UInt16 Int16 UInt32 Int32 BigUInt64 BigInt64 Float Double'.split(' ');
const numberTypes = ['UInt8', 'Int8', ...wideTypes.flatMap((type) => [`${type}LE`, `${type}BE`])];
for (const name of [
  ...'compare copy equals swap16 swap32 swap64 write'.split(' '),
  ...numberTypes.flatMap((type) => [`read${type}`, `write${type}`]),
])
  define(name, () => refuse(`${name}()`));
for (const name of ['fill', 'includes', 'indexOf', 'lastIndexOf'] as const)
  define(name, function (...args) {
    if (typeof args[0] !== 'number') refuse(`${name}() for text or bytes`);
    return Reflect.apply(Uint8Array.prototype[name], this, args);
  });

/** The test is for a method, because there are several classes, and bundlers rename them. */
export const isBuffer = (value: unknown): value is Uint8Array =>
  ArrayBuffer.isView(value) && 'readUInt8' in value;

/** Turns these very bytes into a Buffer. */
export function asBuffer(bytes: Uint8Array): Uint8Array {
  const bundled: unknown = Reflect.get(Uint8Array, Symbol.for('lull.Buffer'));
  const { prototype } = (bundled ?? (typeof Buffer === 'undefined' ? BufferStandIn : Buffer)) as {
    readonly prototype: object;
  };
  return Object.setPrototypeOf(bytes, prototype) as Uint8Array;
}
