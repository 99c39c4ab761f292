// Visits each part of a value once, to find whether the value can be sent, and in which form.
import { childrenOf, isObject, kindOf } from './containers.ts';
import { isBytes, overlapping, type Bytes } from './overlapping-views.ts';
import { placeOf, unsendableKindOf } from './unsendable-values.ts';

const levelsMax = 100;
export const tooDeep = `something nested more than ${levelsMax} levels deep`;
export const arrayLengthMax = 2 ** 24;

export interface ValueRules {
  /** An instance of a class goes as its properties alone, instead of being refused. */
  readonly dropsClasses?: boolean;
  /**
   * The value is an app's state, which only its own code reads again. So it may have any depth,
   * length and keys, and keeps its objects without a prototype.
   */
  readonly isState?: boolean;
}

export interface Inspection {
  /** Describes the first part that cannot be sent, such as "an iterator at .rows[3]". */
  readonly refusal: string | undefined;
  /** Whether MessagePack can express the value by itself. Otherwise it goes as a graph. */
  readonly isTree: boolean;
  /** How many values were visited. */
  readonly count: number;
  /** The total length of the texts among them. */
  readonly characters: number;
  /** The typed arrays and buffers among them. */
  readonly binary: readonly Bytes[];
}

export function inspectValue(root: unknown, rules: ValueRules = {}): Inspection {
  const seen = new Set<object>();
  const binary: Bytes[] = [];
  let refusal: string | undefined;
  let [isTree, count, characters] = [true, 0, 0];
  // The search is breadth-first, so that a cycle does not count as depth.
  let level: (readonly unknown[])[] = [[root]];
  for (let depth = 1; level.length > 0; depth++) {
    if (depth > levelsMax && level.some(({ length }) => length > 0)) {
      isTree = false;
      if (!rules.isState) {
        refusal = tooDeep;
        break;
      }
    }
    const next: typeof level = [];
    for (const siblings of level) {
      count += siblings.length;
      for (let at = 0; at < siblings.length; at++) {
        const value = siblings[at];
        if (typeof value === 'number') continue;
        if (typeof value === 'string') characters += value.length;
        else if (isObject(value) && seen.size === seen.add(value).size) isTree = false;
        else {
          let reason = unsendableKindOf(value, rules.dropsClasses);
          if (reason === undefined && isObject(value)) {
            const kind = kindOf(value);
            if (kind === 'sparse' || (rules.isState && isDictionary(value))) isTree = false;
            if (!rules.isState) reason = unsafeShapeOf(value, kind);
            if (kind !== 'leaf')
              next.push(kind === 'object' ? Object.values(value) : childrenOf(value, kind));
            else if (isBytes(value)) binary.push(value);
          }
          if (reason !== undefined) refusal ??= reason + placeOf(value, root);
        }
      }
    }
    level = next;
  }
  isTree &&= overlapping(binary).length === 0;
  return { refusal, isTree, count, characters, binary };
}

const isDictionary = (value: object) =>
  Object.getPrototypeOf(value) === null || Object.hasOwn(value, '__proto__');

/** Describes a container that could harm the code that reads it, and that decoders refuse. */
export function unsafeShapeOf(value: object, kind: string): string | undefined {
  if (kind === 'object')
    return Object.hasOwn(value, '__proto__') ? 'an object with a key called __proto__' : undefined;
  if (Array.isArray(value) && value.length > arrayLengthMax)
    return `an array of more than ${arrayLengthMax} elements (use a typed array)`;
  const member = kind === 'sparse' && Object.keys(value).find((key) => key in Array.prototype);
  return member ? `an array with its own property ${member}` : undefined;
}

/** Describes the first part that cannot be sent, with its path; undefined if there is none. */
export const unsendable = (value: unknown): string | undefined => inspectValue(value).refusal;
