// Serialises results as JSON, NDJSON or CSV. JSON has every field; CSV has one row per result, with
// objects spread over columns.
import type { Result } from '../../client/api/types.ts';
import { csvColumnsOf, csvLine } from '../../data/text/csv/write-csv.ts';
import { plainJsonReplacer } from '../../data/text/json/plain-json.ts';

export interface ExportHead {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly items: number;
}

/**
 * Yields `{ job, results, reduced? }` as JSON. Values without a JSON form are converted: bytes to
 * `{ "base64": … }`, other typed arrays and sets to lists, maps to lists of pairs, files to
 * `{ "name": …, "type": …, "base64": … }`, and big integers, NaN and infinities to strings.
 */
export function* jsonChunks(
  head: ExportHead,
  results: Iterable<Result>,
  reduced: unknown,
): Generator<string> {
  yield `{"job":${JSON.stringify(head)},\n"results":[`;
  let first = true;
  for (const result of results) {
    yield `${first ? '\n' : ',\n'}${JSON.stringify(result, plainJsonReplacer)}`;
    first = false;
  }
  yield '\n]';
  if (reduced !== undefined) yield `,\n"reduced":${JSON.stringify(reduced, plainJsonReplacer)}`;
  yield '}\n';
}

/** One JSON result per line. */
export function* ndjsonChunks(results: Iterable<Result>): Generator<string> {
  for (const result of results) yield `${JSON.stringify(result, plainJsonReplacer)}\n`;
}

/**
 * Yields RFC 4180 CSV: index, the value's columns (or `value`), error, by, took_ms. If the value
 * has a column of the same name, ours gets the prefix `item_`, because programs read only one of
 * two equally named columns.
 */
export function* csvChunks(results: readonly Result[]): Generator<string> {
  const columns = csvColumnsOf(
    results.flatMap((result) => ('error' in result ? [] : [result.value])),
  );
  const uniqueName = (name: string): string =>
    columns?.includes(name) ? uniqueName(`item_${name}`) : name;
  const isChecked = results.some(({ checked }) => checked !== undefined);
  yield csvLine([
    uniqueName('index'),
    ...(columns ?? ['value']),
    uniqueName('error'),
    uniqueName('by'),
    uniqueName('took_ms'),
    ...(isChecked ? [uniqueName('checked')] : []),
  ]);
  for (const result of results) {
    const value = 'error' in result ? undefined : result.value;
    const cells =
      columns === null
        ? [value]
        : columns.map((column) => (value as Record<string, unknown> | undefined)?.[column]);
    yield csvLine([
      result.index,
      ...cells,
      'error' in result ? result.error.message : '',
      result.by.join(' '),
      Math.round(result.tookMs * 1000) / 1000,
      ...(isChecked ? [result.checked] : []),
    ]);
  }
}

/** A file name that is valid on every file system. */
export function fileNameOf(name: string, extension: string): string {
  const slug = name
    .normalize('NFKD')
    .replace(/[^\p{L}\p{N}]+/gu, '-')
    .replace(/^-+|-+$/g, '')
    .toLowerCase()
    .slice(0, 60);
  return `${slug || 'results'}.${extension}`;
}
