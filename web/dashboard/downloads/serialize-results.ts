// Serialises results as JSON or NDJSON, with every field.
import type { Result } from '../../client/api/types.ts';
import { toJson } from '../../data/values/write-json.ts';
import { typesOf } from '../../data/text/json/value-types.ts';

export interface ExportHead {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly items: number;
}

/** The fields that follow the results. Those that are undefined are left out. */
export interface ExportTail {
  readonly reduced?: unknown;
  /** Why the reduce step gave no value. */
  readonly reduceError?: string;
  readonly runtime?: string | undefined;
}

/**
 * Yields `{ job, results, ...tail, types }` as JSON. `types` holds the types of the values that
 * JSON changes, by their items' indices, so that the form can read them back as they were.
 */
export function* jsonChunks(
  head: ExportHead,
  results: readonly Result[],
  tail: ExportTail = {},
): Generator<string> {
  yield `{"job":${JSON.stringify(head)},\n"results":[`;
  for (const [i, result] of results.entries()) yield `${i === 0 ? '\n' : ',\n'}${toJson(result)}`;
  yield '\n]';
  for (const [key, value] of Object.entries(tail))
    if (value !== undefined) yield `,\n"${key}":${toJson(value)}`;
  yield ',\n"types":{';
  let separator = '';
  for (const result of results) {
    const types = 'value' in result ? typesOf(result.value) : undefined;
    // An empty chunk lets the caller pause.
    yield types === undefined ? '' : `${separator}"${result.index}":${JSON.stringify(types)}`;
    if (types !== undefined) separator = ',';
  }
  yield '}}\n';
}

/** One JSON result per line. */
export function* ndjsonChunks(results: Iterable<Result>): Generator<string> {
  for (const result of results) yield `${toJson(result)}\n`;
}

/** A file name that is valid on every file system. */
export function fileNameOf(name: string, extension: string): string {
  const slug = name
    .normalize('NFKC')
    .replace(/[^\p{L}\p{M}\p{N}]+/gu, '-')
    .replace(/^-+|-+$/g, '')
    .toLowerCase()
    .slice(0, 60);
  return `${slug || 'results'}.${extension}`;
}
