// Converts the form's input to SDK inputs: looks up objects and runs generators.
import type { Inputs, ObjectRef } from '../../../client/api/types.ts';
import type { ValidatedInputs } from '../draft/input-draft.ts';
import { readFileHead, linesInHead } from '../files/file-head.ts';

export interface InputResolvers {
  readonly lookUp: (object: string) => Promise<ObjectRef>;
  readonly generate: (body: string) => Promise<readonly unknown[]>;
}

/**
 * @throws Error with a user-facing message if the file is unreadable or not text, or a generator
 * yields nothing
 */
export async function resolveInputs(
  { lookUp, generate }: InputResolvers,
  inputs: ValidatedInputs,
): Promise<Inputs> {
  if ('generator' in inputs) return { items: await generate(inputs.generator) };
  if ('rows' in inputs) return inputs.table;
  if (!('chunkBytes' in inputs)) return inputs;
  const { chunkBytes } = inputs;
  const from = (data: Blob | ObjectRef): Inputs =>
    chunkBytes === null ? { lines: data } : { chunks: data, bytes: chunkBytes };
  if ('object' in inputs) return from(await lookUp(inputs.object));
  const { file } = inputs;
  // Report obvious errors before uploading anything.
  if (chunkBytes === null) linesInHead(await readFileHead(file));
  return from(file);
}
