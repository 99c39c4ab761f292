// Picks the items of a trial: the first, middle and last, or the first three if only the start of a
// file is read.
import { firstMiddleLast } from '../../../lib/collections/first-middle-last.ts';
import type { EarlierInput, ResultsInput } from '../../../client/api/data.ts';
import type { Job } from '../../../client/api/types.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { countItems, subtract, takeFirst } from '../../../lib/collections/range-list.ts';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import type { ValidatedInputs } from '../draft/input-draft.ts';
import { firstResults } from '../input/earlier-results.ts';
import { readFileHead, linesInHead, type FileHead } from '../files/file-head.ts';

export interface TrialItems {
  readonly indices: readonly number[];
  readonly values: readonly unknown[];
  /** The total number of items; null if counting would mean reading the entire file. */
  readonly of: number | null;
}

export type ObjectHeadReader = (object: string) => Promise<FileHead>;

/**
 * @throws Error with a user-facing message if the file is unreadable or not text, or a generator
 * yields nothing
 */
export async function pickTrialItems(
  inputs: Exclude<ValidatedInputs, EarlierInput | ResultsInput>,
  head: ObjectHeadReader,
  generate: (body: string) => Promise<readonly unknown[]>,
): Promise<TrialItems> {
  if ('generator' in inputs)
    return pickTrialItems({ items: await generate(inputs.generator) }, head, generate);
  if ('range' in inputs) {
    const [first, end] = inputs.range;
    const indices = firstMiddleLast(end - first);
    return { indices, values: indices.map((i) => first + i), of: end - first };
  }
  if ('rows' in inputs)
    return { indices: firstMiddleLast(inputs.rows), values: inputs.sample, of: inputs.rows };
  if ('items' in inputs) {
    const indices = firstMiddleLast(inputs.items.length);
    return { indices, values: indices.map((i) => inputs.items[i]), of: inputs.items.length };
  }
  const { chunkBytes } = inputs;
  if ('file' in inputs) {
    const { file } = inputs;
    if (chunkBytes === null) return firstLines(await readFileHead(file));
    const of = Math.ceil(file.size / chunkBytes);
    const indices = firstMiddleLast(of);
    return {
      indices,
      values: await Promise.all(
        indices.map((i) => readFileBytes(file, i * chunkBytes, (i + 1) * chunkBytes)),
      ),
      of,
    };
  }
  const beginning = await head(inputs.object);
  if (chunkBytes === null) return firstLines(beginning);
  const { bytes, size } = beginning;
  // Complete chunks only, apart from a short final one.
  const of = Math.ceil(size / chunkBytes);
  const indices = [0, 1, 2].filter(
    (i) => i < of && Math.min(size, (i + 1) * chunkBytes) <= bytes.length,
  );
  return {
    indices,
    values: indices.map((i) => bytes.slice(i * chunkBytes, (i + 1) * chunkBytes)),
    of,
  };
}

/** The first three items that a job over this one's input would compute. */
export async function pickEarlierItems(job: Job, failed = false): Promise<TrialItems> {
  const succeeded = failed
    ? (await job.overview()).spans.filter(({ state }) => state === 'committed')
    : [];
  const ranges = subtract(
    [[0, job.progress.items]],
    succeeded.map(({ range }) => range),
  );
  const indices = takeFirst(ranges, 3).flatMap(([first, end]) =>
    Array.from({ length: end - first }, (_, i) => first + i),
  );
  // Decoding changes Python values, but keeps the cells of a table row.
  const exactInput = async (index: number) => {
    const [input] = await job.inputs(index, 1);
    return cellsOf(input) ? input : (await job.encodedInputs(index, 1))[0];
  };
  return { indices, values: await Promise.all(indices.map(exactInput)), of: countItems(ranges) };
}

/** The first three items of a job over this one's results. */
export async function pickResults(job: Job): Promise<TrialItems> {
  const values = (await firstResults(job)).map(({ value }) => value);
  return { indices: [...values.keys()], values, of: job.progress.committed };
}

function firstLines(beginning: FileHead): TrialItems {
  const { bytes, size } = beginning;
  const lines = linesInHead(beginning);
  if (bytes.length === size) {
    const indices = firstMiddleLast(lines.length);
    return { indices, values: indices.map((i) => lines[i]), of: lines.length };
  }
  if (lines.length === 0)
    throw new Error('The first line is longer than 1 MB, which is too long for a trial.');
  const values = lines.slice(0, 3);
  // Estimate the number of lines from the mean length of the first ones.
  return {
    indices: values.map((_, i) => i),
    values,
    of: Math.round((size / bytes.length) * lines.length),
  };
}
