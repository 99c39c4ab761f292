// Explains why a value cannot be serialised. Only plain data can be sent; anything else would
// arrive as an empty object, so it is rejected.

const levelsMax = 100;
const tooDeep = `something nested more than ${levelsMax} levels deep, or that contains itself`;

/** Kinds with no readable content, or that would lose their type, even if they have properties. */
const opaque =
  /^(?:.*Function|Symbol|Promise|Weak.*|.*Generator|.*Iterator.*|Error|DOMException|RegExp|DataView|SharedArrayBuffer|Number|String|Boolean|BigInt)$/;
const hints: readonly (readonly [kind: RegExp, name: string, hint: string])[] = [
  [/Iterator|Generator$/, 'iterator', 'make it a list, as in [...it]'],
  [/^Promise$/, 'promise', 'await it'],
  [/^(?:Temporal\.|URL)/, '', 'send its text, as in String(it)'],
  [/Function$/, 'function', ''],
  [/^Symbol$/, 'symbol', ''],
  [/^Error$/, 'error', 'send its message'],
  [/^(?:Number|String|Boolean|BigInt)$/, '', 'make it a plain one with its valueOf()'],
];
/** Kinds that the codec supports, whatever properties they have. */
const supported = /^(?:Date|Map|Set|ArrayBuffer|Blob|File|ImageData)$/;

/** Describes the value if it cannot be sent; undefined for data. Does not recurse. */
export function unsendableKindOf(value: unknown): string | undefined {
  if (
    value === null ||
    (typeof value !== 'object' && typeof value !== 'function' && typeof value !== 'symbol')
  )
    return undefined;
  if (Array.isArray(value) || (ArrayBuffer.isView(value) && 'length' in value)) return undefined;
  const kind = Object.prototype.toString.call(value).slice(8, -1);
  if (kind !== 'Object' && opaque.test(kind)) return named(kind);
  // The decoder rejects this key, to prevent prototype pollution.
  if (Object.hasOwn(value as object, '__proto__')) return 'an object with a key called __proto__';
  for (const key in value as object) if (Object.hasOwn(value as object, key)) return undefined;
  if (supported.test(kind)) return undefined;
  const prototype: unknown = Object.getPrototypeOf(value);
  if (kind === 'Object' && (prototype === null || Object.getPrototypeOf(prototype) === null))
    return undefined;
  if (kind !== 'Object') return named(kind);
  const { name } = (value as object).constructor;
  return `${article(name)} that has no properties of its own`;
}

function named(kind: string): string {
  const [, name, hint] = hints.find(([of]) => of.test(kind)) ?? [undefined, '', ''];
  return `${article(name || kind)}${hint && ` (${hint})`}`;
}
const article = (name: string) => `${/^[aeio]/i.test(name) ? 'an' : 'a'} ${name}`;

/**
 * Describes the first unsendable part and its path, such as "an iterator at .rows[3]"; undefined if
 * the whole value can be sent.
 */
export function unsendable(value: unknown, path = '', levels = 1): string | undefined {
  if (levels > levelsMax) return tooDeep;
  const refusal = unsendableKindOf(value);
  if (refusal !== undefined) return path === '' ? refusal : `${refusal} at ${path}`;
  if (typeof value !== 'object' || value === null || ArrayBuffer.isView(value)) return undefined;
  for (const [name, inside] of partsOf(value)) {
    const found = unsendable(inside, path + name, levels + 1);
    if (found !== undefined) return found;
  }
  return undefined;
}

function* partsOf(value: object): Generator<readonly [place: string, inside: unknown]> {
  if (value instanceof Map)
    for (const [key, inside] of value as Map<unknown, unknown>) {
      yield ['.keys()', key];
      yield [
        `.get(${typeof key === 'string' ? JSON.stringify(key) : String(typeof key === 'object' ? '…' : key)})`,
        inside,
      ];
    }
  else if (value instanceof Set)
    for (const inside of value as Set<unknown>) yield ['.values()', inside];
  else if (Array.isArray(value))
    for (const [i, inside] of value.entries()) yield [`[${i}]`, inside];
  else
    for (const [key, inside] of Object.entries(value))
      yield [
        /^[\p{ID_Start}$_][\p{ID_Continue}$]*$/u.test(key) ? `.${key}` : `[${JSON.stringify(key)}]`,
        inside,
      ];
}
