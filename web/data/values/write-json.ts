// The one writer of values as JSON: for the terminal, the gateway, downloads, CSV cells and the
// input of programs. `JSON.stringify` cannot serve, because it reorders keys such as "2023", drops
// the sign of -0 and the microseconds of a date, and expands shared objects without a limit.
import { bytesIn, isNumericArray } from '../../lib/bytes/buffer-views.ts';
import { fileBytes, isFile, isPicture } from '../../lib/encoding/file-values.ts';
import { dateText } from './python/exact-date.ts';
import { base64Of } from './base64.ts';

export interface JsonStyle {
  /** Returns what to write for a value, or the value itself. It gets the parts of either in turn. */
  readonly replace?: (value: unknown) => unknown;
  readonly isIndented?: boolean;
  /** Returns the text for a part that cannot be written. Without it, such a part throws. */
  readonly placeholder?: (reason: string) => string;
  readonly repeatedCharsMax?: number;
}

/** How much text one value may gain from holes, and from what it holds more than once. */
const repeatedCharsDefault = 2 ** 27;

/**
 * Converts what JSON lacks as docs/reference/cli.md says. Files must have been read beforehand.
 * @throws TypeError if the value contains itself, or repeats too much
 */
export function toJson(root: unknown, style: JsonStyle = {}): string {
  const {
    replace,
    isIndented = false,
    placeholder,
    repeatedCharsMax = repeatedCharsDefault,
  } = style;
  /** The text of each object so far, which is null until the object is complete. */
  const written = new Map<object, string | null>();
  let repeatedChars = 0;
  /** How many bytes of each buffer have not been written yet. */
  const unwritten = new Map<ArrayBufferLike, number>();

  const refuse = (reason: string): string => {
    if (placeholder) return JSON.stringify(placeholder(reason));
    throw new TypeError(`A value ${reason}, so it cannot be written as JSON. Use the SDK.`);
  };
  const write = (value: unknown): string | undefined => {
    if (typeof value !== 'object' || value === null) return writeOnce(value);
    const known = written.get(value);
    if (known === null) return refuse('contains itself');
    const growth = known?.length ?? growthOf(value, unwritten);
    if (growth > 0 && (repeatedChars += growth) > repeatedCharsMax)
      return refuse('holds the same objects too many times, or has too many holes');
    if (known !== undefined) return known;
    written.set(value, null);
    const text = writeOnce(value) ?? 'null';
    written.set(value, text);
    return text;
  };
  const writeOnce = (original: unknown): string | undefined => {
    const value = plain(replace ? replace(original) : original);
    if (typeof value === 'number') return Object.is(value, -0) ? '-0' : String(value);
    if (typeof value !== 'object' || value === null) return JSON.stringify(value);
    const isList = Array.isArray(value);
    const [comma, colon] = isIndented ? [',\n', ': '] : [',', ':'];
    let text = '';
    if (isList) for (const each of value) text += (text && comma) + (write(each) ?? 'null');
    else
      for (const [key, each] of entriesOf(value)) {
        const member = write(each);
        if (member !== undefined) text += (text && comma) + JSON.stringify(key) + colon + member;
      }
    if (isIndented && text) text = `\n  ${text.replaceAll('\n', '\n  ')}\n`;
    return isList ? `[${text}]` : `{${text}}`;
  };
  return write(root) ?? 'null';
}

/** Estimates the text for an array's holes, or for bytes that other views have covered already. */
function growthOf(value: object, unwritten: Map<ArrayBufferLike, number>): number {
  if (Array.isArray(value))
    return value.includes(undefined)
      ? 'null,'.length * (value.length - Object.values(value).length)
      : 0;
  if (!ArrayBuffer.isView(value)) return 0;
  const left = unwritten.get(value.buffer) ?? value.buffer.byteLength;
  unwritten.set(value.buffer, Math.max(0, left - value.byteLength));
  return 4 * Math.max(0, value.byteLength - left);
}

/** A value as a CSV cell or as a program's argument: text as it is, and a container as JSON. */
export function toText(value: unknown): string {
  const converted = plain(value) ?? '';
  return typeof converted === 'string' ? converted : toJson(value);
}

/** Whether a value is a Map that counts as an object, as a Python dict with the key "2023" is. */
export const isTextMap = (value: unknown): value is ReadonlyMap<string, unknown> =>
  value instanceof Map && [...value.keys()].every((key) => typeof key === 'string');

export const entriesOf = (record: object): [string, unknown][] =>
  record instanceof Map ? [...record] : Object.entries(record);

/** Converts a value, but not its parts, to a scalar, an array, an object or a Map of texts. */
function plain(value: unknown): unknown {
  // As null, NaN and Infinity would be indistinguishable from a missing value.
  if (typeof value === 'bigint' || (typeof value === 'number' && !Number.isFinite(value)))
    return String(value);
  if (typeof value !== 'object' || value === null || Array.isArray(value)) return value;
  if (value instanceof Date) return dateText(value);
  if (value instanceof RegExp) return String(value);
  if (value instanceof Error)
    return { ...(value as object), name: value.name, message: value.message };
  if (value instanceof Map) return isTextMap(value) ? value : [...value];
  if (value instanceof Set || isNumericArray(value)) return [...value];
  if (isPicture(value)) return { width: value.width, height: value.height, rgba: value.data };
  const bytes = isFile(value) ? fileBytes(value) : bytesIn(value);
  const base64 = bytes && base64Of(bytes);
  if (isFile(value)) return { name: value.name, type: value.type, base64 };
  return bytes ? { base64 } : value;
}
