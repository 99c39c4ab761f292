// JSON with type tags for values that JSON cannot represent, so that clients in other languages get
// them intact: { "$date": "2026-05-01T12:00:00.000Z" }.
import { bytesIn, isNumericArray } from '../../kernel/lib/bytes/buffer-views.ts';
import { parseJson } from '../../kernel/lib/encoding/exact-json.ts';
import { fileBytes, isFile, makeFile } from '../../kernel/lib/encoding/file-values.ts';
import { base64Of, plainJsonReplacer } from './plain-json.ts';

type BytesWriter = (bytes: Uint8Array) => string | number;

/** A `JSON.stringify` replacer. Files must have been read beforehand. */
export const createTypedJsonReplacer = (writeBytes: BytesWriter) =>
  function (this: unknown, key: string, raw: unknown): unknown {
    // For a Date, `toJSON` has already turned `raw` into a string, so read the original.
    const tag = tagged((this as Readonly<Record<string, unknown>>)[key], writeBytes);
    return tag === undefined ? plainJsonReplacer(key, raw) : tag;
  };

export const typedJsonReplacer = createTypedJsonReplacer(base64Of);

/** Undefined if the value needs no tag. */
function tagged(value: unknown, writeBytes: BytesWriter): object | null | undefined {
  if (value instanceof Date)
    return Number.isNaN(value.getTime()) ? null : { $date: value.toISOString() };
  if (typeof value === 'bigint') return { $integer: String(value) };
  if (typeof value === 'number' && !Number.isFinite(value)) return { $number: String(value) };
  if (Object.is(value, -0)) return { $number: '-0' };
  if (value instanceof Set) return { $set: [...value] };
  if (value instanceof Map) return { $map: [...value] };
  if (isFile(value))
    return { $file: writeBytes(fileBytes(value)!), name: value.name ?? '', type: value.type };
  const bytes = isNumericArray(value) ? undefined : bytesIn(value);
  if (bytes !== undefined) return { $bytes: writeBytes(bytes) };
  // Escape objects that a reader would mistake for a tagged value.
  if (isObject(value) && Object.keys(value).some((name) => name.startsWith('$')))
    return { $map: Object.entries(value) };
  return undefined;
}

/** @throws SyntaxError if `text` is not JSON; Error if a tagged value is invalid */
export function parseTypedJson(text: string): unknown {
  const value = parseJson(text);
  return text.includes('"$') ? revived(value) : value;
}

const readers: Readonly<
  Record<string, (content: unknown, parent: Readonly<Record<string, unknown>>) => unknown>
> = {
  $date: (content) => {
    const date = new Date(String(content));
    if (Number.isNaN(date.getTime()))
      throw new Error(
        `${JSON.stringify(content)} is not a valid date. Use a form like "2026-05-01T12:00:00Z".`,
      );
    return date;
  },
  $integer: (content) => BigInt(String(content)),
  $number: (content) => Number(content),
  $set: (content) => new Set((content as unknown[]).map(revived)),
  $map: (content) =>
    new Map(
      (content as [unknown, unknown][]).map(([key, value]) => [revived(key), revived(value)]),
    ),
  $bytes: (content) => bytesOf(content),
  $file: (content, { name, type }) =>
    makeFile(bytesOf(content), String(name ?? ''), { type: String(type ?? '') }),
};

function revived(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(revived);
  if (!isObject(value)) return value;
  const [first = ''] = Object.keys(value);
  const read = Object.hasOwn(readers, first) ? readers[first] : undefined;
  if (read !== undefined) return read(value[first], value);
  return Object.fromEntries(Object.entries(value).map(([name, inside]) => [name, revived(inside)]));
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

function bytesOf(base64: unknown): Uint8Array {
  try {
    return Uint8Array.from(atob(String(base64)), (letter) => letter.charCodeAt(0));
  } catch {
    throw new Error('"$bytes" and "$file" must contain base64.');
  }
}
