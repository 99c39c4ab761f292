// JSON with type tags for values that JSON cannot represent, so that clients in other languages get
// them intact: { "$date": "2026-05-01T12:00:00.000Z" }.
import { bytesIn, isNumericArray } from '../../../lib/bytes/buffer-views.ts';
import { parseJson } from '../../../lib/encoding/exact-json.ts';
import { fileBytes, isFile, makeFile } from '../../../lib/encoding/file-values.ts';
import { dateText } from '../../values/python/exact-date.ts';
import { base64Of, bytesOfBase64 } from '../../values/base64.ts';
import { toJson } from '../../values/write-json.ts';

type BytesWriter = (bytes: Uint8Array) => string | number;

/** Files must have been read beforehand. @throws TypeError as `toJson` does */
export const toTypedJson = (value: unknown, writeBytes: BytesWriter = base64Of): string =>
  toJson(value, { replace: (part) => tagged(part, writeBytes) });

/** Returns the value itself if it needs no tag. */
export function tagged(value: unknown, writeBytes: BytesWriter = base64Of): unknown {
  if (value instanceof Date) {
    const text = dateText(value);
    return text && { $date: text.includes('T') ? text : value.toISOString() };
  }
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
  const isRecord = isObject(value) && !Array.isArray(value) && !isNumericArray(value);
  if (isRecord && Object.keys(value).some((name) => name.startsWith('$')))
    return { $map: Object.entries(value) };
  return value;
}

/** What a number stands for in `$bytes` and in `$file`. */
export interface Attachments {
  readonly bytes: readonly Uint8Array[];
  readonly files: readonly File[];
}

/** @throws SyntaxError if `text` is not JSON; Error if a tagged value is invalid */
export function parseTypedJson(text: string, attachments?: Attachments): unknown {
  const value = parseJson(text);
  return hasTypeTags(text) ? revived(value, attachments) : value;
}

type TagReader = (
  content: unknown,
  parent: Readonly<Record<string, unknown>>,
  attachments?: Attachments,
) => unknown;

const readers: Readonly<Record<string, TagReader>> = {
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
  $set: (content, _, attachments) =>
    new Set((content as unknown[]).map((element) => revived(element, attachments))),
  $map: (content, _, attachments) =>
    new Map(
      (content as [unknown, unknown][]).map(([key, value]) => [
        revived(key, attachments),
        revived(value, attachments),
      ]),
    ),
  $bytes: (content, _, attachments) => attached(attachments?.bytes, content) ?? bytesOf(content),
  $file: (content, parent, attachments) => {
    const name = String(parent['name'] ?? '');
    const blob = attached(attachments?.files, content);
    // The default is not the current time, which would make the same input a new object in every run.
    const options = { type: String(parent['type'] ?? ''), lastModified: blob?.lastModified ?? 0 };
    return blob ? new File([blob], name, options) : makeFile(bytesOf(content), name, options);
  },
};

/** Inside a string, the quote after the brace would be escaped. */
const taggedObject = new RegExp(
  `\\{\\s*"\\$(${Object.keys(readers).join('|').replaceAll('$', '')})"\\s*:`,
);

/** Whether valid JSON has a tagged value, and not just text that begins with a dollar sign. */
export const hasTypeTags = (json: string): boolean => taggedObject.test(json);

function revived(value: unknown, attachments?: Attachments): unknown {
  if (Array.isArray(value)) return value.map((element) => revived(element, attachments));
  if (!isObject(value)) return value;
  const [first = ''] = Object.keys(value);
  const read = Object.hasOwn(readers, first) ? readers[first] : undefined;
  if (read !== undefined) return read(value[first], value, attachments);
  return Object.fromEntries(
    Object.entries(value).map(([name, inside]) => [name, revived(inside, attachments)]),
  );
}

function attached<T>(attachments: readonly T[] | undefined, index: unknown): T | undefined {
  if (attachments === undefined || typeof index !== 'number') return undefined;
  if (!(index in attachments)) throw new Error(`There is no attachment ${index}.`);
  return attachments[index];
}

const isObject = (value: unknown): value is Readonly<Record<string, unknown>> =>
  typeof value === 'object' && value !== null;

function bytesOf(base64: unknown): Uint8Array {
  try {
    return bytesOfBase64(String(base64));
  } catch {
    throw new Error('"$bytes" and "$file" must contain base64.');
  }
}
