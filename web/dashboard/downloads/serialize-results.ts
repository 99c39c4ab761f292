// Serialises results as JSON or NDJSON, with every field.
import type { Result } from '../../client/api/types.ts';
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
