// A Python result travels with a record of its call's effects (lull/_protocol/effects.py). Some of
// that only reports on the run, and depends on timing or on an interpreter's caches, so donors need
// not agree on it. Like visit-numbers.ts, this reads untrusted bytes without decoding them.
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { pythonExtension } from '../../lib/encoding/encoded-python-value.ts';
import { endOfValue, viewOf } from './visit-numbers.ts';

const shortText = (text: string) => [
  0xa0 + text.length,
  ...Array.from(text, (c) => c.charCodeAt(0)),
];
/** The tags of Python's list, tuple and dict (lull/_values). */
const [list, tuple, dict] = [0, 1, 2];
/** What precedes the value in `{"lull:effects": (value, fields)}`. */
const wrapper = [0x93, dict, ...shortText('lull:effects'), 0x93, tuple];
const reports = [
  'stdout',
  'missing',
  'listed',
  'globbed',
  'variables',
  'changed',
  'left_behind',
].map(shortText);

/** Returns the same bytes for results that differ only in their reports. */
export const withoutReports = (result: Uint8Array): Uint8Array =>
  unwrapped(result, comparedPiecesOf);

/** Returns only what the item's code has returned. */
export const returnedBytesOf = (result: Uint8Array): Uint8Array =>
  unwrapped(result, (tree) => [tree.subarray(wrapper.length, endOfValue(tree, wrapper.length))]);

function unwrapped(result: Uint8Array, piecesOf: (tree: Uint8Array) => Uint8Array[]): Uint8Array {
  try {
    const tree = pythonTreeOf(result);
    if (tree === undefined) return result;
    const pieces = startsWith(tree, wrapper) ? piecesOf(tree) : [tree];
    const length = pieces.reduce((sum, piece) => sum + piece.length, 0);
    return concatBytes([headerOf(0xc9, length), Uint8Array.of(pythonExtension), ...pieces]);
  } catch (error) {
    if (error instanceof RangeError) return result;
    throw error;
  }
}

function pythonTreeOf(result: Uint8Array): Uint8Array | undefined {
  const tag = result[0] ?? 0;
  const typeAt =
    tag >= 0xd4 && tag <= 0xd8 ? 1 : tag >= 0xc7 && tag <= 0xc9 ? 1 + 2 ** (tag - 0xc7) : 0;
  const isPython = typeAt > 0 && result[typeAt] === pythonExtension;
  return isPython && endOfValue(result, 0) === result.length
    ? result.subarray(typeAt + 1)
    : undefined;
}

function comparedPiecesOf(tree: Uint8Array): Uint8Array[] {
  const valueEnd = endOfValue(tree, wrapper.length);
  const value = tree.subarray(wrapper.length, valueEnd);
  const [tag, ...entries] = elementsOf(tree.subarray(valueEnd));
  // A liar's second wrapper would otherwise vanish here, and still reach the submitter.
  if (tag?.[0] !== dict || entries.length % 2 !== 0 || startsWith(value, wrapper)) return [tree];
  const kept = entries.filter(
    (_, at) => !isReport(entries[at - (at % 2)]!, entries[at - (at % 2) + 1]!),
  );
  if (kept.length === 0) return [value];
  return [tree.subarray(0, valueEnd), headerOf(0xdd, 1 + kept.length), tag, ...kept];
}

/** Only bytes and lists of strings are left out: any other node might refer to the value. */
function isReport(name: Uint8Array, content: Uint8Array): boolean {
  if (!reports.some((report) => startsWith(name, report))) return false;
  if (content[0] === 0xc6) return true;
  const [tag, ...texts] = elementsOf(content);
  return (
    (tag?.[0] === list || tag?.[0] === tuple) &&
    texts.every(([head]) => head === 0xdb || head! >> 5 === 5)
  );
}

/** Empty unless the bytes are exactly one array, as Python writes it. */
function elementsOf(array: Uint8Array): Uint8Array[] {
  const isLong = array[0] === 0xdd;
  if ((!isLong && array[0]! >> 4 !== 9) || endOfValue(array, 0) !== array.length) return [];
  const elements: Uint8Array[] = [];
  for (let at = isLong ? 5 : 1; at < array.length; at += elements.at(-1)!.length)
    elements.push(array.subarray(at, endOfValue(array, at)));
  return elements;
}

const startsWith = (bytes: Uint8Array, start: readonly number[]) =>
  start.every((byte, at) => bytes[at] === byte);

function headerOf(tag: number, length: number): Uint8Array {
  const header = Uint8Array.of(tag, 0, 0, 0, 0);
  viewOf(header).setUint32(1, length);
  return header;
}
