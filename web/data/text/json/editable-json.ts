// Converts any value to JSON that a user can edit. A part that JSON cannot express appears as a
// placeholder, such as "<stored Infinity>", and comes back exactly as it was.
import { bytesOfHex, hexOf } from '../../../lib/bytes/bytes.ts';
import { encodedPythonValue, pythonBytesOf } from '../../../lib/encoding/encoded-python-value.ts';
import { parseJson } from '../../../lib/encoding/exact-json.ts';
import { inspectValue } from '../../../lib/encoding/inspect-value.ts';
import { decodeUnconverted, encodeValue } from '../../../lib/encoding/value-codec.ts';
import { formatInline } from '../format.ts';
import { jsonMembers } from './json-members.ts';
import { jsonNode, node, partsOf, shownValue } from './python-json.ts';

/** Encoded values in hex, by the JSON text that stands for each. */
export type StoredValues = Readonly<Record<string, string>>;

const mark = '"<stored ';
/** These tags must match those in web/python/lull/_values. */
const [listTag, dictTag, float64] = [0, 2, 0xcb];

export const hasPlaceholders = (json: string): boolean => json.includes(mark);

/** Converts a value to editable JSON. Python values in it must still be encoded. */
export function toEditable(value: unknown): { json: string; stored: StoredValues } {
  const stored: Record<string, string> = {};
  const placeholder = (part: unknown) => {
    const [hex, label] = [hexOf(encodeValue(part)), formatInline(shownValue(part), 60)];
    for (let n = 1; ; n++) {
      const text = JSON.stringify(`<stored ${label}${n === 1 ? '' : ` #${n}`}>`);
      if ((stored[text] ??= hex) === hex) return text;
    }
  };
  const fromPython = (tree: Uint8Array): string => {
    const parts = partsOf(tree);
    if (parts === undefined) {
      const scalar = decodeUnconverted(tree);
      if (isJsonScalar(scalar))
        return JSON.stringify(scalar).replace(/^-?\d+$/, tree[0] === float64 ? '$&.0' : '$&');
    } else {
      const [tag, members] = [decodeUnconverted(parts[0]!), parts.slice(1)];
      if (tag === 'json') return String(decodeUnconverted(members[0]!));
      if (tag === listTag) return `[${members.map(fromPython).join()}]`;
      const keys = tag === dictTag && pairsOf(members).map(([key]) => decodeUnconverted(key));
      if (keys && keys.every((key): key is string => typeof key === 'string' && isJsonScalar(key)))
        return objectText(pairsOf(members).map(([, each], at) => [keys[at]!, fromPython(each)]));
    }
    return placeholder(encodedPythonValue(tree));
  };
  const fromJavaScript = (part: unknown): string => {
    // The digits of an unsafe integer would be read as a bigint.
    const isUnsafe = Number.isInteger(part) && !Number.isSafeInteger(part);
    if (isJsonScalar(part) && !isUnsafe) return JSON.stringify(part);
    if (Array.isArray(part)) return `[${part.map(fromJavaScript).join()}]`;
    return part && Object.getPrototypeOf(part) === Object.prototype && !pythonBytesOf(part)
      ? objectText(Object.entries(part).map(([key, each]) => [key, fromJavaScript(each)]))
      : placeholder(part);
  };
  const tree = pythonBytesOf(value);
  // Parts that refer to each other cannot be edited separately.
  if (tree === undefined)
    return {
      json: inspectValue(value).isTree ? fromJavaScript(value) : placeholder(value),
      stored,
    };
  const hasAliases = hexOf(tree).includes(hexOf(encodeValue('alias')));
  return { json: hasAliases ? placeholder(value) : fromPython(tree), stored };
}

const isJsonScalar = (value: unknown): boolean =>
  typeof value === 'number'
    ? Number.isFinite(value) && !Object.is(value, -0)
    : typeof value === 'string'
      ? !JSON.stringify(value).startsWith(mark)
      : typeof value === 'boolean' || value === null;

const pairsOf = <T>(list: readonly T[]) =>
  list.flatMap((key, at): [T, T][] => (at % 2 === 0 ? [[key, list[at + 1]!]] : []));

const objectText = (entries: readonly (readonly [key: string, json: string])[]) =>
  `{${entries.map(([key, json]) => `${JSON.stringify(key)}:${json}`).join()}}`;

/**
 * Returns the value of valid JSON with placeholders.
 * @throws Error if a placeholder is unknown
 */
export function fromEditable(json: string, stored: StoredValues): unknown {
  const leaf = (text: string): unknown => {
    if (Object.hasOwn(stored, text)) return decodeUnconverted(bytesOfHex(stored[text]!));
    if (text.startsWith(mark))
      throw new Error(`${text} is unknown. Keep a stored value as it is, or replace all of it.`);
    return parseJson(text);
  };
  const isLeaf = (text: string) => Object.hasOwn(stored, text) || !/^[[{]/.test(text);
  const toPython = (text: string): Uint8Array =>
    isLeaf(text)
      ? (pythonBytesOf(leaf(text)) ?? jsonNode(text))
      : node(text.startsWith('[') ? listTag : dictTag, jsonMembers(text).map(toPython));
  const toJavaScript = (text: string): unknown => {
    if (isLeaf(text)) return leaf(text);
    const members = jsonMembers(text);
    if (text.startsWith('[')) return members.map(toJavaScript);
    return Object.fromEntries(
      pairsOf(members).map(([key, each]) => [JSON.parse(key), toJavaScript(each)]),
    );
  };
  const isPython = Object.keys(stored).every((text) => pythonBytesOf(leaf(text)));
  if (Object.hasOwn(stored, json)) return leaf(json);
  return isPython ? encodedPythonValue(toPython(json.trim())) : toJavaScript(json.trim());
}
