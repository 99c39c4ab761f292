// Serialises results as JSON or NDJSON, with every field.
import type { Result } from '../../client/api/types.ts';
import { toJson } from '../../data/values/write-json.ts';
import { typesOf, type ValueTypes } from '../../data/text/json/value-types.ts';

export interface ExportHead {
  readonly id: string;
  readonly name: string;
  readonly state: string;
  readonly items: number;
}

/** What the form needs to read the values back as they were. */
interface TypeRecord {
  readonly runtime: string | undefined;
  /** Holds the types of the values that JSON changes, by their items' indices. */
  readonly types: Readonly<Record<number, ValueTypes | undefined>>;
}

export const typeRecordOf = (results: readonly Result[], runtime?: string): TypeRecord => ({
  runtime,
  // It is read after the results have been written, which refuses those that have no end.
  get types() {
    return Object.fromEntries(
      results.flatMap((result) =>
        'value' in result ? [[result.index, typesOf(result.value)]] : [],
      ),
    );
  },
});

/** Yields `{ job, results, reduced?, ...typeRecord }` as JSON. */
export function* jsonChunks(
  head: ExportHead,
  results: Iterable<Result>,
  reduced: unknown,
  typeRecord?: TypeRecord,
): Generator<string> {
  yield `{"job":${JSON.stringify(head)},\n"results":[`;
  let first = true;
  for (const result of results) {
    yield `${first ? '\n' : ',\n'}${toJson(result)}`;
    first = false;
  }
  yield '\n]';
  if (reduced !== undefined) yield `,\n"reduced":${toJson(reduced)}`;
  if (typeRecord !== undefined) yield `,\n${JSON.stringify(typeRecord).slice(1, -1)}`;
  yield '}\n';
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
