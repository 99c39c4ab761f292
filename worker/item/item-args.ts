// Gives each item its own copy of the job's `args`, so that its answer does not depend on the items
// that ran before it in the same Worker.
import { isObject } from '../../web/lib/encoding/containers.ts';
import { fileBytes, isFile, makeFile } from '../../web/lib/encoding/file-values.ts';
import { inspectValue } from '../../web/lib/encoding/inspect-value.ts';
import { copyOfBytes, isBytes } from '../../web/lib/encoding/overlapping-views.ts';
import { flatten, unflatten } from '../../web/lib/encoding/value-graph.ts';

type Copier = () => unknown;

const { defineProperty } = Reflect;
const clone = structuredClone;

export class JobArgs {
  #copy: Copier | undefined;

  /** @param args decoded, and out of the code's reach */
  constructor(private readonly args: unknown) {}

  /** Adds `args` to an item's task. The copy is made when the item first reads it. */
  addTo<Task extends object>(task: Task): Task & { readonly args: unknown } {
    let own: { readonly value: unknown } | undefined;
    const set = (value: unknown) => {
      own = { value };
      // A hot loop then reads an ordinary property. A frozen task keeps the getter.
      defineProperty(task, 'args', { value, writable: true });
      return value;
    };
    const get = () => (own ? own.value : set((this.#copy ??= rootCopierOf(this.args))()));
    defineProperty(task, 'args', { get, set, enumerable: true, configurable: true });
    return task as Task & { readonly args: unknown };
  }
}

function rootCopierOf(args: unknown): Copier {
  const inspection = inspectValue(args);
  if (inspection.isTree) return copierOf(args);
  const nodes = flatten(args, inspection);
  return () => unflatten(nodes, {}, (leaf) => copierOf(leaf)());
}

/**
 * Finds once which parts have parts of their own, so that each copy is a series of the engine's
 * shallow copies. `structuredClone` takes several times as long.
 */
function copierOf(value: unknown): Copier {
  if (!isObject(value)) return () => value;
  if (Array.isArray(value)) return listCopierOf(value);
  if (isBytes(value)) return () => copyOfBytes(value);
  if (value instanceof Set) {
    const copy = listCopierOf([...value]);
    return () => new Set(copy());
  }
  if (value instanceof Map) {
    const [copyKeys, copyValues] = [
      listCopierOf([...value.keys()]),
      listCopierOf([...value.values()]),
    ];
    return () => {
      const [map, keys, values] = [new Map(), copyKeys(), copyValues()];
      for (let i = 0; i < keys.length; i++) map.set(keys[i], values[i]);
      return map;
    };
  }
  if (isFile(value)) return () => makeFile(fileBytes(value)!, value.name, value);
  if (!isPlain(value)) return () => clone(value);
  const keys = Object.keys(value).filter((key) => isObject(value[key]));
  const copiers = keys.map((key) => copierOf(value[key]));
  return () => {
    const copy = { ...value };
    for (let i = 0; i < keys.length; i++) copy[keys[i]!] = copiers[i]!();
    return copy;
  };
}

function listCopierOf(list: readonly unknown[]): () => unknown[] {
  if (list.every(isFlatRecord)) return () => list.map((row) => ({ ...row }));
  const places = [...list.keys()].filter((at) => isObject(list[at]));
  const copiers = places.map((at) => copierOf(list[at]));
  return () => {
    const copy = list.slice();
    for (let i = 0; i < places.length; i++) copy[places[i]!] = copiers[i]!();
    return copy;
  };
}

const isPlain = (value: object): value is Record<string, unknown> =>
  Object.getPrototypeOf(value) === Object.prototype;

/** Whether the value is a plain object that holds no objects, such as a table's row. */
const isFlatRecord = (value: unknown): value is object =>
  isObject(value) && isPlain(value) && !Object.values(value).some(isObject);
