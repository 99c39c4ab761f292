// Reads a job's results back from its JSON or NDJSON download, or from the terminal's --full
// output.
import * as v from 'valibot';
import { RangeSet } from '../../../lib/collections/range-map.ts';
import { splitEffects } from '../../values/python/calls.ts';
import { describeSkipped } from '../describe-skipped.ts';
import { plural } from '../format.ts';
import { withTypes } from './value-types.ts';

export interface DownloadedResults {
  /** The successful results, in input order. */
  readonly results: readonly { readonly index: number; readonly value: unknown }[];
  /** Notes on what is skipped, and what may differ from what the job returned. */
  readonly notes: readonly string[];
}

const natural = v.pipe(v.number(), v.safeInteger(), v.minValue(0));
const resultsSchema = v.array(
  v.object({
    index: natural,
    tookMs: v.number(),
    value: v.optional(v.unknown()),
    error: v.optional(v.unknown()),
    checked: v.optional(v.string()),
  }),
);
const downloadSchema = v.object({
  job: v.object({ name: v.string(), state: v.string(), items: natural }),
  results: resultsSchema,
  /** The types of the values, by item index. Downloads of earlier releases have no types. */
  types: v.optional(v.record(v.string(), v.unknown())),
  runtime: v.optional(v.string()),
});

const useTheJob = 'For exact values, press “Use as input” on the job’s page.';
const untypedNote = `This file does not record types. Any NaN, infinity, big integer or date is text now, a Map, Set or typed array is a list or an object, and bytes are base64. ${useTheJob}`;
const pythonNote = `Python returned these values, and JSON has kept only their JavaScript types: 1.0 is 1, and tuples, arrays and data frames have changed. ${useTheJob}`;

/** Tests cheaply whether a text begins like a JSON download. */
export const mayBeDownload = (head: string): boolean => /^\s*\{\s*"job"\s*:\s*\{/.test(head);

/**
 * Reads a JSON download, or returns undefined if the text is not one.
 * @throws Error with a user-facing message if it is one, but cannot be used
 */
export function readJsonDownload(text: string): DownloadedResults | undefined {
  const parsed = v.safeParse(downloadSchema, jsonIn(text));
  return parsed.success ? restored(parsed.output) : undefined;
}

/**
 * Reads a JSON download, a bare list of results, or one result per line. `name` stands in for the
 * job's.
 * @throws Error with a user-facing message
 */
export function readDownload(text: string, name: string): DownloadedResults {
  let download: v.InferOutput<typeof downloadSchema>;
  try {
    const isWhole = mayBeDownload(text) || v.is(v.object({ job: v.unknown() }), jsonIn(text));
    download = isWhole ? v.parse(downloadSchema, JSON.parse(text)) : listed(text, name);
  } catch (error) {
    const [issue] = v.isValiError(error) ? error.issues : [];
    const cause = issue
      ? `"${v.getDotPath(issue)}" is missing or invalid`
      : (error as Error).message;
    throw new Error(
      `${name} is not a whole download of results: ${cause}. Choose a job’s JSON or NDJSON download, or the output of "lull results --full".`,
      { cause: error },
    );
  }
  return restored(download);
}

function listed(text: string, name: string): v.InferOutput<typeof downloadSchema> {
  const lines = () => text.split('\n').filter((line) => line.trim() !== '');
  const list: unknown = /^\s*\[/.test(text)
    ? JSON.parse(text)
    : lines().map((line): unknown => JSON.parse(line));
  const results = v.parse(resultsSchema, list, { abortEarly: true });
  const items = results.reduce((end, { index }) => Math.max(end, index + 1), 0);
  return { job: { name, state: 'done', items }, results };
}

function jsonIn(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

function restored({
  job,
  results: all,
  types,
  runtime,
}: v.InferOutput<typeof downloadSchema>): DownloadedResults {
  const succeeded = all
    .filter(({ error }) => error === undefined)
    .toSorted((a, b) => a.index - b.index);
  if (succeeded.length === 0) throw new Error('The download has no successful results.');
  const present = new RangeSet();
  const results = succeeded.map(({ index, value }) => {
    if (present.has(index)) throw new Error(`The download has two results of item ${index}.`);
    present.add(index, index + 1);
    try {
      return { index, value: splitEffects(withTypes(value, types?.[index]))[0] };
    } catch (error) {
      throw new Error(`The value of item ${index} does not fit its entry in "types".`, {
        cause: error,
      });
    }
  });
  const skipped = [...present.gaps(0, job.items)];
  const pending = succeeded.filter(({ checked }) => checked === 'pending').length;
  const notes = [
    (skipped.length > 0 || job.state !== 'done') &&
      describeSkipped({ ...job, progress: job }, skipped),
    pending > 0 && `${plural(pending, 'result')} had not been checked yet.`,
    types === undefined && untypedNote,
    runtime === 'python' && pythonNote,
  ];
  return { results, notes: notes.filter((note) => note !== false) };
}
