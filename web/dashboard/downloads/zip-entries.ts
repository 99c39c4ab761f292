// Converts results to ZIP entries: bytes with a detected extension, strings as text, everything
// else as JSON.
import { bytesIn } from '../../lib/bytes/buffer-views.ts';
import { fileBytes, isFile } from '../../lib/encoding/file-values.ts';
import type { Result } from '../../client/api/types.ts';
import { toJson } from '../../data/values/write-json.ts';
import { itemFilesOf, programOutput } from '../../data/text/program-output.ts';
import { splitEffects } from '../../data/values/python/calls.ts';
import type { ZipEntry } from './zip.ts';
import { csvLine } from '../../data/text/csv/write-csv.ts';

const magic: readonly (readonly [ending: string, ...begins: number[]])[] = [
  ['png', 0x89, 0x50, 0x4e, 0x47],
  ['jpg', 0xff, 0xd8, 0xff],
  ['gif', 0x47, 0x49, 0x46, 0x38],
  ['pdf', 0x25, 0x50, 0x44, 0x46],
  ['zip', 0x50, 0x4b, 3, 4],
  ['wasm', 0, 0x61, 0x73, 0x6d],
];

const imageTypes: Readonly<Record<string, string>> = {
  png: 'image/png',
  jpg: 'image/jpeg',
  gif: 'image/gif',
};

/** The MIME type of an image, from its magic bytes; null for other data. */
export const imageTypeOf = (bytes: Uint8Array): string | null =>
  imageTypes[extensionOf(bytes)] ?? null;

const extensionOf = (bytes: Uint8Array) =>
  magic.find(([, ...begins]) => begins.every((byte, i) => bytes[i] === byte))?.[0] ?? 'bin';

const bytesOf = (value: unknown): Uint8Array<ArrayBuffer> | null => {
  const bytes = bytesIn(value);
  return bytes === undefined ? null : new Uint8Array(bytes);
};

/** Names are untrusted, so they must not be able to leave the folder. */
const safeFileName = (name: string) =>
  name
    .normalize('NFC')
    .replaceAll(/[\p{Cc}\p{Cf}/\\:*?"<>|]/gu, '_')
    .replace(/^[.\s]+/, '')
    .slice(0, 120);

/**
 * The ZIP entries of one result. `items` sets the padding of the index. A value `{ name, bytes }`
 * or `{ name, text }` chooses its own name. A program's output becomes a text file. The files that
 * an item wrote, or that its value contains, go into a folder for the item.
 */
export function zippedFiles(result: Result, items: number): ZipEntry[] {
  if ('error' in result) return [fileOf(result, items)];
  const [returned] = splitEffects(result.value);
  const output = programOutput(returned);
  const value = output?.stdout ?? returned;
  const folder = numberOf(result, items);
  const written = itemFilesOf(result.value)
    .filter(([, file]) => file !== value)
    .map(([path, file]) => ({
      name: [folder, ...path.split('/').map(safeFileName)].filter((part) => part !== '').join('/'),
      bytes: new Uint8Array(fileBytes(file)!),
    }));
  const isEmpty = value === null || output?.stdout.length === 0;
  return isEmpty && written.length > 0
    ? written
    : [fileOf({ ...result, value }, items), ...written];
}

const numberOf = ({ index }: Result, items: number) =>
  String(index).padStart(String(Math.max(0, items - 1)).length, '0');

/** How each result was checked; no file for an unchecked job. */
export function checksFile(results: readonly Result[]): ZipEntry[] {
  if (results.every(({ checked }) => checked === undefined)) return [];
  const rows = [
    ['index', 'checked', 'by'],
    ...results.map(({ index, checked, by }) => [index, checked, by.join(' ')]),
  ];
  return [
    {
      name: 'checks.csv',
      bytes: new TextEncoder().encode(rows.map((row) => csvLine(row)).join('')),
    },
  ];
}

export const logText = ({ index, logs = [] }: Result): string =>
  logs
    .flatMap((entry) => entry.split(/\r\n|[\r\n]/))
    .map((line) => `${index}\t${line}\n`)
    .join('');

/** The items' warnings and standard error; no file if there were none. */
export function logsFile(results: readonly Result[]): ZipEntry[] {
  const text = results.map(logText).join('');
  return text === '' ? [] : [{ name: 'items.log', bytes: new TextEncoder().encode(text) }];
}

function fileOf(result: Result, items: number): ZipEntry {
  const number = numberOf(result, items);
  const text = (content: string) => new TextEncoder().encode(content);
  if ('error' in result)
    return {
      name: `${number}.error.txt`,
      bytes: text(`${result.error.name}: ${result.error.message}\n${result.error.stack}\n`),
    };
  const { value } = result;
  if (isFile(value)) {
    const content = new Uint8Array(fileBytes(value)!);
    const name = safeFileName(value.name ?? '');
    return {
      name: name === '' ? `${number}.${extensionOf(content)}` : `${number}-${name}`,
      bytes: content,
    };
  }
  const bytes = bytesOf(value);
  if (bytes !== null) return { name: `${number}.${extensionOf(bytes)}`, bytes };
  if (typeof value === 'string') return { name: `${number}.txt`, bytes: text(value) };
  if (
    typeof value === 'object' &&
    value !== null &&
    'name' in value &&
    typeof value.name === 'string' &&
    safeFileName(value.name) !== ''
  ) {
    const namedBytes =
      'bytes' in value
        ? bytesOf(value.bytes)
        : 'text' in value && typeof value.text === 'string'
          ? text(value.text)
          : null;
    if (namedBytes !== null)
      return { name: `${number}-${safeFileName(value.name)}`, bytes: namedBytes };
  }
  return {
    name: `${number}.json`,
    bytes: text(`${toJson(value, { isIndented: true })}\n`),
  };
}
