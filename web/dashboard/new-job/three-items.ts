// Which items a try-out runs: the first, one in the middle and the last where all are at hand, else the first of the file.
import { spread } from '../../kernel/lib/spread.ts';
import { LineReader, linesIn, NotTextError } from '../../text/lines.ts';
import type { ReadyInputs } from './input-draft.ts';

export interface ChosenItems {
  readonly indices: readonly number[];
  readonly values: readonly unknown[];
  /** Of how many; null where the file would have to be read whole to know. */
  readonly of: number | null;
}

/** So much of a file's text is looked at. */
const headBytes = 1024 * 1024;

/** Of a file or an object: its first bytes, and how many there are in all. */
interface Beginning {
  readonly bytes: Uint8Array;
  readonly size: number;
}
export type Head = (object: string) => Promise<Beginning>;

/** @throws Error with a sentence where the file cannot be read, is no text, or a generator gives nothing */
export async function threeItems(
  inputs: ReadyInputs,
  head: Head,
  generate: (body: string) => Promise<readonly unknown[]>,
): Promise<ChosenItems> {
  if ('generator' in inputs) return threeItems({ items: await generate(inputs.generator) }, head, generate);
  if ('range' in inputs) {
    const [first, end] = inputs.range;
    const indices = spread(end - first);
    return { indices, values: indices.map((i) => first + i), of: end - first };
  }
  if ('rows' in inputs) return { indices: spread(inputs.rows), values: inputs.sample, of: inputs.rows };
  if ('items' in inputs) {
    const indices = spread(inputs.items.length);
    return { indices, values: indices.map((i) => inputs.items[i]), of: inputs.items.length };
  }
  const { chunkBytes } = inputs;
  if ('file' in inputs) {
    const { file } = inputs;
    if (chunkBytes === null) return firstLines(await beginningOf(file));
    const of = Math.ceil(file.size / chunkBytes);
    const indices = spread(of);
    return { indices, values: await Promise.all(indices.map((i) => bytesOf(file, i * chunkBytes, (i + 1) * chunkBytes))), of };
  }
  const beginning = await head(inputs.object);
  if (chunkBytes === null) return firstLines(beginning);
  const { bytes, size } = beginning;
  // Whole pieces only, but for a last one that is short.
  const of = Math.ceil(size / chunkBytes);
  const indices = [0, 1, 2].filter((i) => i < of && Math.min(size, (i + 1) * chunkBytes) <= bytes.length);
  return { indices, values: indices.map((i) => bytes.slice(i * chunkBytes, (i + 1) * chunkBytes)), of };
}

async function bytesOf(file: File, from: number, to: number): Promise<Uint8Array> {
  try {
    return new Uint8Array(await file.slice(from, to).arrayBuffer());
  } catch {
    throw new Error(`${file.name} cannot be read: was it moved or changed since it was chosen?`);
  }
}

/** @throws Error with a sentence where it cannot be read */
export const beginningOf = async (file: File): Promise<Beginning> => ({ bytes: await bytesOf(file, 0, headBytes), size: file.size });

/** The lines that are whole. @throws Error with a sentence for what is no text */
export function linesAtBeginning({ bytes, size }: Beginning): string[] {
  try {
    return bytes.length < size ? new LineReader().push(bytes) : linesIn(bytes);
  } catch (error) {
    throw error instanceof NotTextError ? new Error(`${error.message} If it is no text, choose pieces instead of lines.`) : error;
  }
}

function firstLines(beginning: Beginning): ChosenItems {
  const { bytes, size } = beginning;
  const lines = linesAtBeginning(beginning);
  if (bytes.length === size) {
    const indices = spread(lines.length);
    return { indices, values: indices.map((i) => lines[i]), of: lines.length };
  }
  if (lines.length === 0) throw new Error('The first line is longer than 1 MB: that is too long to try it here.');
  const values = lines.slice(0, 3);
  // Lines are about as long as those at the beginning: how many there are is guessed.
  return { indices: values.map((_, i) => i), values, of: Math.round((size / bytes.length) * lines.length) };
}
