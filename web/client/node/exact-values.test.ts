// Compares every way in which a value is copied or sent with structuredClone.
import fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import { JobArgs } from '../../../worker/item/item-args.ts';
import { formatInline, formatMultiline } from '../../data/text/format.ts';
import { decodeValue } from '../../data/values/decode-value.ts';
import { encodedPythonValue } from '../../lib/encoding/encoded-python-value.ts';
import { estimateBytes } from '../../lib/encoding/estimate-bytes.ts';
import { filesIn } from '../../lib/encoding/file-values.ts';
import { encodeInspected, encodeValue } from '../../lib/encoding/value-codec.ts';
import { snapshot } from '../sdk/lib/snapshot.ts';
import { messageReader, messageWriter } from './message-codec.ts';

const sent = <T>(value: T) => decodeValue(encodeValue(value)) as T;

const primitive = fc.oneof(
  fc.constantFrom(undefined, null, true, -0, NaN, 2n ** 70n),
  fc.double(),
  fc.string(),
);
const makers = {
  array: () => [],
  sparse: () => [],
  object: () => ({}),
  dictionary: () => Object.create(null) as object,
  map: () => new Map(),
  set: () => new Set(),
  date: (at: number) => new Date(at),
  buffer: (_: number, buffer: ArrayBuffer) => buffer,
  bytes: (at: number, buffer: ArrayBuffer) => new Uint8Array(buffer, 3 * at + 1, 7),
  floats: (at: number, buffer: ArrayBuffer) => new Float32Array(buffer, 4 * at, 3),
};
const node = fc.record({
  kind: fc.constantFrom(...(Object.keys(makers) as (keyof typeof makers)[])),
  at: fc.nat(12),
  /** A child is a primitive, or the index of any node. */
  children: fc.array(fc.oneof(fc.tuple(primitive), fc.nat()), { maxLength: 4 }),
});

const values = fc.array(node, { minLength: 1, maxLength: 10 }).map((nodes) => {
  const { buffer } = Uint8Array.from({ length: 64 }, (_, at) => at);
  const made = nodes.map(({ kind, at }): object => makers[kind](at, buffer));
  for (const [index, { kind, children }] of nodes.entries()) {
    const parent = made[index]!;
    for (const [at, link] of children.entries()) {
      const child = typeof link === 'number' ? made[link % made.length] : link[0];
      if (parent instanceof Map) parent.set(child, made[at]);
      else if (parent instanceof Set) parent.add(child);
      else if (kind === 'array') Reflect.set(parent, at, child);
      else if (/sparse|object|dictionary/.test(kind))
        Reflect.set(parent, ['2', 'index', '0', '7'][at]!, child);
    }
  }
  return made.slice(0, 3);
});

/** Lists each object once, and then again after writes that show which memory is shared. */
function structureOf(root: unknown): unknown[] {
  const ids = new Map<object, number>([[[root], 0]]);
  const idOf = (part: unknown) => {
    if (typeof part !== 'object' || part === null) return part;
    if (!ids.has(part)) ids.set(part, ids.size);
    return [ids.get(part)];
  };
  const memory: Uint8Array[] = [];
  const objects = Array.from(ids.keys(), (value) => {
    if (value instanceof ArrayBuffer) memory.push(new Uint8Array(value));
    if (ArrayBuffer.isView(value))
      memory.push(new Uint8Array(value.buffer, value.byteOffset, value.byteLength));
    const parts =
      value instanceof Map || value instanceof Set ? [...value.entries()] : Object.entries(value);
    const size: unknown = value instanceof Date ? value.getTime() : Reflect.get(value, 'length');
    return [Object.prototype.toString.call(value), size, parts.map((pair) => pair.map(idOf))];
  });
  for (const bytes of memory) bytes.set(bytes.map((byte) => byte + 1));
  return [objects, memory.map((bytes) => [...bytes])];
}

describe.each<[string, (value: unknown) => unknown]>([
  ['the codec', sent],
  ['a snapshot', (value) => [snapshot(value), snapshot(value)][1]],
  ["an item's copy of args", (value) => new JobArgs(sent(value)).addTo({}).args],
  [
    'a message to a thread',
    (value) =>
      new Promise((resolve, reject) => {
        const read = messageReader(resolve);
        messageWriter(async (frame) => read(frame), reject)(value);
      }),
  ],
])('%s', (_, copy) => {
  test('agrees with structuredClone', async () => {
    await fc.assert(
      fc.asyncProperty(values, async (value) => {
        const [expected, before] = [structuredClone(value), encodeValue(value)];
        expect(structureOf(await copy(value))).toEqual(structureOf(expected));
        expect(encodeValue(value)).toEqual(before);
      }),
      { numRuns: 200 },
    );
  });

  test('keeps a Buffer, without the rest of its pool', async () => {
    const [first, second] = (await copy([Buffer.from('12345678'), Buffer.from('hi')])) as Buffer[];
    expect([String(first), second!.readUInt8(1), second!.buffer.byteLength]).toEqual([
      '12345678',
      105,
      2,
    ]);
  });
});

test('equal values have equal bytes, wherever their views lie', () => {
  const rodAt = (start: number) => {
    const rod = new Float64Array(1_000).subarray(start, start + 6).fill(1);
    return encodeValue({ rod, interior: rod.subarray(1, 5) });
  };
  expect(rodAt(0)).toEqual(rodAt(500));
  expect(rodAt(0).length).toBeLessThan(200);
});

test('bytes arrive in a buffer of their own', () => {
  const { bytes } = sent({ bytes: new Uint8Array(1_000).subarray(10, 14) });
  expect([bytes.byteOffset, bytes.buffer.byteLength]).toEqual([0, 4]);
});

test('where there is no Buffer, one gives the same answers or throws', () => {
  const [encoded, { Buffer: native }] = [encodeValue(Buffer.from('héllo')), globalThis];
  Reflect.set(globalThis, 'Buffer', undefined);
  const bytes = decodeValue(encoded) as Buffer;
  Reflect.set(globalThis, 'Buffer', native);
  expect([bytes instanceof native, String(bytes.slice(1)), bytes.indexOf(108)]).toEqual([
    false,
    'éllo',
    3,
  ]);
  for (const use of [
    () => bytes.toString('hex'),
    () => bytes.readUInt16BE(),
    () => bytes.includes('l'),
  ])
    expect(use).toThrow('This Buffer has no');
});

test('an array that holds one array twice at each of 40 levels blocks nothing', () => {
  const doubled = Array.from({ length: 40 }).reduce((half) => [half, half], []);
  const value = sent(snapshot(new Map([[doubled, doubled]])));
  expect(estimateBytes(value)).toBeLessThan(2_000);
  expect(filesIn(value)).toEqual([]);
  expect(formatInline(value)).toMatch(/^\{ \[\[/);
  expect(formatMultiline(value, 20_000)).toHaveLength(20_002);
});

describe("a stranger's graph", () => {
  const graphOf = (...nodes: unknown[]) => encodeInspected([['array', [[1]]], ...nodes], 'graph');

  test.each([
    [['object', ['__proto__', [1]]]],
    [['object', [[1], 1]]],
    [['dictionary', []]],
    [['sparse', ['length', 2 ** 31]]],
    [['sparse', ['length', 1, '4000000000', 1]]],
    [['sparse', ['length', 1, 'join', 1]]],
    [
      ['view', [[2], 'Function', 0, 1]],
      ['leaf', [new Uint8Array(1)]],
    ],
    [['constructor', []]],
  ])('is refused with the node %j', (...nodes) => {
    expect(() => decodeValue(graphOf(...nodes))).toThrow(/graph|unknown|array|__proto__/);
  });

  test('is refused inside a Python value, whose converter walks it as a tree', () => {
    const python = encodedPythonValue(graphOf(['array', [0, [1]]]));
    expect(() => sent(python)).toThrow('unknown extension');
  });

  test('takes no memory for holes', () => {
    // With room for their holes, these would take 128 GB.
    const sparse = Array.from({ length: 1_000 }, () => ['sparse', ['length', 2 ** 24]]);
    expect(decodeValue(graphOf(...sparse))).toHaveLength(2 ** 24);
  });
});
