// The state of a JavaScript app as a snapshot. Encoded values are trees, so a state with shared
// references, cycles or keys that the decoder refuses is flattened into a table of nodes first.
// Older releases refuse that form, instead of restoring something else.
import { decode, ExtData } from '@msgpack/msgpack';
import { unsendableKindOf } from '../../web/kernel/lib/encoding/unsendable-values.ts';
import { encodeValue } from '../../web/kernel/lib/encoding/value-codec.ts';
import { decodeUnbounded } from '../../web/data/values/decode-value.ts';
import { appStateBytesMax } from '../../web/kernel/protocol/app-schemas.ts';
import { isBytes, overlapping, placementsOf, viewOn, type Bytes } from './overlapping-views.ts';

/** Shared with the value codec's later types, whose first element names the kind. */
const graphExtension = 7;
const extensionHeads = [0xc7, 0xc8, 0xc9];
/** Well within the encoder's limit. */
const treeDepthMax = 64;
/** Listing the keys of a longer array would take seconds. */
const listedKeysMax = 1_000_000;

/**
 * 'sparse': an array with holes or named properties. 'dictionary': an object without a prototype.
 * 'view': bytes that overlap others.
 */
type Kind = 'array' | 'sparse' | 'object' | 'dictionary' | 'map' | 'set' | 'view' | 'leaf';
/** A child that is a list is the index of another node. */
type Node = readonly [kind: Kind, children: readonly unknown[]];

const isObject = (value: unknown): value is object => typeof value === 'object' && value !== null;
const tagOf = (value: object) => Object.prototype.toString.call(value).slice(8, -1);
const kinds: Readonly<Record<string, Kind>> = {
  Array: 'array',
  Object: 'object',
  Map: 'map',
  Set: 'set',
};

function kindOf(value: object): Kind {
  const kind = kinds[tagOf(value)] ?? 'leaf';
  if (kind === 'object') return Object.getPrototypeOf(value) === null ? 'dictionary' : kind;
  if (kind !== 'array') return kind;
  const { length } = value as unknown[];
  if (length > listedKeysMax && Object.isExtensible(value))
    return isDense(value as unknown[]) ? kind : 'sparse';
  const keys = Object.keys(value);
  return keys.length === length && (length === 0 || keys.at(-1) === String(length - 1))
    ? kind
    : 'sparse';
}

/** Named properties can be listed cheaply only while the elements are taken out. */
function isDense(array: unknown[]): boolean {
  if (array.findIndex((_, i) => !(i in array)) >= 0) return false;
  const elements = array.splice(0);
  const hasNames = Object.keys(array).length > 0;
  for (const element of elements) array.push(element);
  return !hasNames;
}

const isUnsaveable = (value: unknown) =>
  typeof value === 'function' ||
  typeof value === 'symbol' ||
  (isObject(value) && kindOf(value) === 'leaf' && unsendableKindOf(value) !== undefined);

function childrenOf(value: object, kind: Kind): readonly unknown[] {
  if (kind === 'array') return value as unknown[];
  if (kind === 'set') return [...(value as Set<unknown>)];
  if (kind === 'leaf') return [];
  const children: unknown[] = kind === 'sparse' ? ['length', (value as unknown[]).length] : [];
  if (kind === 'map')
    for (const [key, child] of value as Map<unknown, unknown>) children.push(key, child);
  else
    for (const key of Object.keys(value))
      children.push(key, (value as Record<string, unknown>)[key]);
  return children;
}

function hasMethods(value: object): boolean {
  for (
    let above: unknown = Object.getPrototypeOf(value);
    isObject(above) && above !== Object.prototype;
    above = Object.getPrototypeOf(above)
  )
    if (Reflect.ownKeys(above).some((key) => key !== 'constructor')) return true;
  return false;
}

export interface Inspection {
  /** Describes a value that would not survive saving, if there is one. */
  readonly error: string | undefined;
  readonly isTree: boolean;
  /** How many values were visited. */
  readonly count: number;
  /** The typed arrays and buffers among them. */
  readonly binary: readonly Bytes[];
}

/** `revives`: the app's own `restore` gives objects their classes back. */
export function inspectState(state: unknown, revives: boolean): Inspection {
  const seen = new Set<object>();
  let [isTree, count, bytes] = [true, 0, 0];
  const binary: Bytes[] = [];
  const failed = (error: string) => ({ error, isTree, count, binary });
  for (let depth = 0, level: (readonly unknown[])[] = [[state]]; level.length > 0; depth++) {
    const next: typeof level = [];
    if (depth > treeDepthMax) isTree = false;
    for (const siblings of level)
      for (const value of siblings) {
        count++;
        if (typeof value === 'string') bytes += value.length;
        else if (typeof value === 'function' || typeof value === 'symbol')
          return failed(`a ${typeof value}`);
        else if (!isObject(value)) continue;
        else if (seen.has(value)) isTree = false;
        else {
          seen.add(value);
          const kind = kindOf(value);
          if (kind === 'object' && !revives && hasMethods(value))
            return failed(
              `an instance of the class ${value.constructor.name}, which would lose its methods`,
            );
          const needsGraph =
            kind === 'sparse' ||
            kind === 'dictionary' ||
            (kind === 'object' && Object.hasOwn(value, '__proto__'));
          const refusal = needsGraph ? void (isTree = false) : unsendableKindOf(value);
          if (refusal !== undefined) return failed(refusal);
          if (kind !== 'leaf') next.push(childrenOf(value, kind));
          else if (isBytes(value)) bytes += binary[binary.push(value) - 1]!.byteLength;
        }
      }
    level = next;
  }
  return {
    error: bytes > appStateBytesMax ? `more than ${appStateBytesMax / 2 ** 20} MiB` : undefined,
    isTree: isTree && overlapping(binary).length === 0,
    count,
    binary,
  };
}

/**
 * A value whose encoding `decodeState` turns into `state` again. With `asText`, what cannot be
 * saved is replaced by its text.
 */
export function flattened(state: unknown, { binary }: Inspection, asText = false): unknown {
  const placements = placementsOf(overlapping(binary));
  const indexes = new Map<object, number>([[[state], 0]]);
  const nodes: Node[] = [];
  const link = (child: unknown) => {
    if (asText && isUnsaveable(child)) return String(child);
    if (!isObject(child)) return child;
    if (!indexes.has(child)) indexes.set(child, indexes.size);
    return [indexes.get(child)];
  };
  // The map grows while it is iterated.
  for (const value of indexes.keys()) {
    const placement = placements.get(value);
    if (placement !== undefined) {
      nodes.push([
        'view',
        [link(placement.span), tagOf(value), placement.offset, (value as Bytes).byteLength],
      ]);
      continue;
    }
    const kind = kindOf(value);
    // The empty list stands for undefined, which would become null in a list.
    nodes.push([
      kind,
      kind === 'leaf'
        ? [value]
        : Array.from(childrenOf(value, kind), (child) => (child === undefined ? [] : link(child))),
    ]);
  }
  return new ExtData(graphExtension, encodeValue([asText ? 'graph with text' : 'graph', nodes]));
}

/** `revives`: the state is passed to the app's own `restore`. */
export function decodeState(bytes: Uint8Array, revives: boolean): unknown {
  const extension = extensionHeads.includes(bytes[0]!) ? decode(bytes) : undefined;
  if (extension instanceof ExtData && extension.type === graphExtension) {
    const [kind, nodes] = decodeUnbounded(extension.data as Uint8Array) as [string, Node[]];
    if (kind === 'graph with text' && !revives)
      throw new TypeError(
        'The state contains values that cannot be saved. The new version must export restore, which gets them as text.',
      );
    if (kind === 'graph' || kind === 'graph with text') return unflattened(nodes);
  }
  return decodeUnbounded(bytes);
}

function unflattened(nodes: readonly Node[]): unknown {
  const empty = {
    array: () => [],
    sparse: () => [],
    object: () => ({}),
    dictionary: (): unknown => Object.create(null),
    map: () => new Map(),
    set: () => new Set(),
  };
  const buffers = new Map<number, ArrayBuffer>();
  const view = ([[span], type, offset, byteLength]: [[number], string, number, number]) => {
    if (!buffers.has(span))
      buffers.set(span, new Uint8Array(nodes[span]![1][0] as Uint8Array).buffer);
    return viewOn(buffers.get(span)!, type, offset, byteLength);
  };
  const values = nodes.map(([kind, links]) =>
    kind === 'leaf'
      ? links[0]
      : kind === 'view'
        ? view(links as Parameters<typeof view>[0])
        : empty[kind](),
  );
  for (const [index, [kind, links]] of nodes.entries()) {
    if (kind === 'leaf' || kind === 'view') continue;
    const value = values[index];
    const children = links.map((child) =>
      Array.isArray(child) ? values[child[0] as number] : child,
    );
    if (kind === 'array') for (const child of children) (value as unknown[]).push(child);
    else if (value instanceof Set) for (const child of children) value.add(child);
    else
      for (let i = 0; i < children.length; i += 2) {
        const [key, child] = [children[i], children[i + 1]];
        if (value instanceof Map) value.set(key, child);
        else if (kind === 'sparse' && key === 'length')
          (value as unknown[]).length = child as number;
        else
          Object.defineProperty(value, key as string, {
            value: child,
            writable: true,
            enumerable: true,
            configurable: true,
          });
      }
  }
  return (values[0] as unknown[])[0];
}
