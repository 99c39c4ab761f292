// MessagePack expresses only trees. So a value with repeated objects, cycles, shared memory or
// sparse arrays is flattened into a table of nodes, in which a child is the index of another node.
import {
  childrenOf,
  emptyContainer,
  fillContainer,
  isObject,
  kindOf,
  type ContainerKind,
} from './containers.ts';
import { unsafeShapeOf, type Inspection, type ValueRules } from './inspect-value.ts';
import { placementsOf, typeOfBytes, viewOn, type Bytes } from './overlapping-views.ts';
import { unsendableKindOf } from './unsendable-values.ts';

/**
 * A container's child is a primitive, `[index]`, or `[]` for undefined. A 'leaf' holds its value. A
 * 'view' has the link to its span, its type, its offset and its length in bytes.
 */
export type GraphNode = readonly [kind: ContainerKind | 'leaf' | 'view', children: unknown[]];

/**
 * Node 0 is an array that holds `root`. What cannot be sent becomes a leaf.
 * @param replace may give another value for any child
 */
export function flatten(
  root: unknown,
  { binary }: Pick<Inspection, 'binary'>,
  rules: ValueRules = {},
  replace = (child: unknown) => child,
): GraphNode[] {
  const placements = placementsOf(binary);
  const indexes = new Map<object, number>([[[root], 0]]);
  const link = (given: unknown) => {
    const child = replace(given);
    if (!isObject(child)) return child === undefined ? [] : child;
    if (!indexes.has(child)) indexes.set(child, indexes.size);
    return [indexes.get(child)];
  };
  const nodeOf = (value: object): GraphNode => {
    const placement = placements.get(value);
    if (placement !== undefined) {
      const [type, { byteLength }] = [typeOfBytes(value as Bytes), value as Bytes];
      return ['view', [link(placement.span), type, placement.offset, byteLength]];
    }
    const kind = kindOf(value);
    if (kind === 'leaf' || unsendableKindOf(value, rules.dropsClasses)) return ['leaf', [value]];
    const isDictionary = kind === 'object' && rules.isState && !Object.getPrototypeOf(value);
    return [isDictionary ? 'dictionary' : kind, Array.from(childrenOf(value, kind), link)];
  };
  // The map grows while it is iterated.
  return Array.from(indexes.keys(), nodeOf);
}

/**
 * Takes time and memory in proportion to the nodes, which may come from a stranger.
 * @param leafOf gives the value for a leaf, such as a copy
 * @throws if they are malformed
 */
export function unflatten(
  nodes: readonly GraphNode[],
  rules: ValueRules = {},
  leafOf = (leaf: unknown) => leaf,
): unknown {
  const values = nodes.map(([kind, children]) => {
    if (kind === 'leaf' || kind === 'view') return kind === 'leaf' ? leafOf(children[0]) : null;
    if (kind === 'dictionary' && !rules.isState) throw malformed();
    return emptyContainer(kind);
  });
  const follow = (child: unknown) =>
    Array.isArray(child) ? (child.length === 0 ? undefined : values[numberOf(child[0])]) : child;
  for (const [index, [kind, [link, type, offset, byteLength]]] of nodes.entries()) {
    if (kind !== 'view') continue;
    const span = follow(link);
    if (!ArrayBuffer.isView(span) || typeof type !== 'string') throw malformed();
    const buffer = span.buffer as ArrayBuffer;
    values[index] = viewOn(buffer, type, numberOf(offset), numberOf(byteLength));
  }
  for (const [index, [kind, links]] of nodes.entries()) {
    if (kind === 'leaf' || kind === 'view') continue;
    const children = links.map(follow);
    if (kind === 'object' || kind === 'sparse') checkProperties(children, kind);
    const value = fillContainer(values[index] as object, kind, children);
    const unsafe = !rules.isState && unsafeShapeOf(value, kind);
    if (unsafe) throw new TypeError(unsafe);
  }
  return (values[0] as unknown[])[0];
}

const malformed = () => new TypeError('a malformed graph');

// Converting an array to a key or a number would visit all its repeats, so nothing is converted.
function numberOf(value: unknown): number {
  if (typeof value !== 'number') throw malformed();
  return value;
}

function checkProperties(children: readonly unknown[], kind: 'object' | 'sparse'): void {
  for (let at = 0; at < children.length; at += 2) {
    const isLength = kind === 'sparse' && children[at] === 'length';
    if (typeof children[at] !== 'string' || isLength !== (kind === 'sparse' && at === 0))
      throw malformed();
    if (isLength) numberOf(children[1]);
  }
}
