// Explains why a part of a value cannot be sent, and where it is. Only plain data can be sent,
// because anything else would arrive as something that it was not.
import { isObject, tagOf } from './containers.ts';
import { isFile, isPicture } from './file-values.ts';
import { isBuffer } from './node-buffers.ts';

/** Kinds with no readable content, or that would lose their type, even if they have properties. */
const opaque =
  /^(?:.*Function|Symbol|Promise|Weak.*|.*Generator|.*Iterator.*|Error|DOMException|RegExp|DataView|SharedArrayBuffer|Number|String|Boolean|BigInt|Temporal\..*|URL.*)$/;
const hints: readonly (readonly [kind: RegExp, name: string, hint: string])[] = [
  [/Iterator|Generator$/, 'iterator', 'make it a list, as in [...it]'],
  [/^Promise$/, 'promise', 'await it'],
  [/^(?:Temporal\.|URL)/, '', 'send its text, as in String(it)'],
  [/Function$/, 'function', ''],
  [/^Symbol$/, 'symbol', ''],
  [/^Error$/, 'error', 'send its message'],
  [/^RegExp$/, '', 'send its source and flags'],
  [/^(?:DataView|SharedArrayBuffer)$/, '', 'send its bytes as a Uint8Array'],
  [/^(?:Number|String|Boolean|BigInt)$/, '', 'make it a plain one with its valueOf()'],
];
/** The time to parse a bigint grows with the square of its digits. */
export const bigintDigitsMax = 10_000;
export const bigintTooLong = 'a bigint of over 10 000 digits (send it as a string)';
const bigintBound = 10n ** BigInt(bigintDigitsMax);
/** Kinds whose content is not in their properties. */
const supported = /^(?:.*Array|Date|Map|Set|ArrayBuffer)$/;

/**
 * Describes the value if it cannot be sent; undefined for data. Does not recurse.
 * @param dropsClasses an instance of a class may go as its properties alone
 */
export function unsendableKindOf(value: unknown, dropsClasses = false): string | undefined {
  if (typeof value === 'bigint')
    return value >= bigintBound || value <= -bigintBound ? bigintTooLong : undefined;
  if (!isObject(value))
    return typeof value === 'function' || typeof value === 'symbol'
      ? named(tagOf(value))
      : undefined;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (prototype === Array.prototype) return undefined;
  if (prototype === Object.prototype && !(Symbol.toStringTag in value)) return undefined;
  const kind = tagOf(value);
  if (kind !== 'Object' && opaque.test(kind)) return named(kind);
  if (isFile(value) || isPicture(value) || isBuffer(value)) return undefined;
  const seemsEmpty = !supported.test(kind) && Object.keys(value).length === 0;
  if (seemsEmpty && kind !== 'Object') return named(kind);
  if ((dropsClasses && !seemsEmpty) || !inheritsMembers(value, kind)) return undefined;
  const name = (value.constructor as { readonly name?: string } | undefined)?.name;
  const what = name && name !== kind ? `an instance of the class ${name}` : 'an object';
  return `${what} that would lose its methods and getters (send plain data, as in structuredClone(it))`;
}

/** Built-in classes are known by name, because test runners and frames have their own copies. */
function inheritsMembers(value: object, kind: string): boolean {
  const builtIn = supported.test(kind) ? kind : 'Object';
  let above: unknown = value;
  while (isObject((above = Object.getPrototypeOf(above)))) {
    if (Object.hasOwn(above, 'constructor') && above.constructor.name === builtIn) return false;
    if (Reflect.ownKeys(above).some((key) => key !== 'constructor')) return true;
  }
  return false;
}

function named(kind: string): string {
  const [, name, hint] = hints.find(([of]) => of.test(kind)) ?? [undefined, '', ''];
  return `${article(name || kind)}${hint && ` (${hint})`}`;
}
const article = (name: string) => `${/^[aeio]/i.test(name) ? 'an' : 'a'} ${name}`;

/** Says where `part` is in `root`, as in " at .rows[3]". The text is empty for the root itself. */
export function placeOf(part: unknown, root: unknown): string {
  if (part === root) return '';
  // A map that grows during a loop over it is its own queue.
  const paths = new Map([[root, '']]);
  for (const [value, path] of paths)
    for (const [step, inside] of stepsFrom(value as object)) {
      if (inside === part) return ` at ${path}${step()}`;
      if (isObject(inside) && !paths.has(inside)) paths.set(inside, path + step());
    }
  return '';
}

function* stepsFrom(value: object): Generator<readonly [step: () => string, inside: unknown]> {
  if (value instanceof Map)
    for (const [key, inside] of value as Map<unknown, unknown>) {
      yield [() => '.keys()', key];
      const shown = typeof key === 'string' ? JSON.stringify(key) : isObject(key) ? '…' : key;
      yield [() => `.get(${String(shown)})`, inside];
    }
  else if (value instanceof Set)
    for (const inside of value as Set<unknown>) yield [() => '.values()', inside];
  else if (!ArrayBuffer.isView(value))
    for (const [key, inside] of Object.entries(value)) yield [() => stepTo(key, value), inside];
}

function stepTo(key: string, parent: object): string {
  if (Array.isArray(parent) && /^\d+$/.test(key)) return `[${key}]`;
  return /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(key)
    ? `.${key}`
    : `[${JSON.stringify(key)}]`;
}
