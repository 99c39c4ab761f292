// Converts the form's input to SDK inputs: uploads files, looks up objects and runs generators.
import type { Inputs, Lull, ObjectRef } from '../../../sdk/types.ts';
import type { ValidatedInputs } from '../input/input-draft.ts';
import { readFileHead, linesInHead } from '../trial/trial-items.ts';

export interface InputResolvers {
  readonly lookUp: (object: string) => Promise<ObjectRef>;
  readonly generate: (body: string) => Promise<readonly unknown[]>;
}

/**
 * A file is stored as an object that expires with the job.
 * @throws Error with a user-facing message if the file is unreadable or not text, or a generator
 * yields nothing
 */
export async function resolveInputs(
  lull: Pick<Lull, 'put'>,
  { lookUp, generate }: InputResolvers,
  inputs: ValidatedInputs,
  expiresAt: Date | undefined,
  onProgress: (doneBytes: number, allBytes: number) => void,
): Promise<Inputs> {
  if ('generator' in inputs) return { items: await generate(inputs.generator) };
  if ('rows' in inputs) return inputs.table;
  if (!('chunkBytes' in inputs)) return inputs;
  const { chunkBytes } = inputs;
  const from = (ref: ObjectRef): Inputs =>
    chunkBytes === null ? { lines: ref } : { chunks: ref, bytes: chunkBytes };
  if ('object' in inputs) return from(await lookUp(inputs.object));
  const { file } = inputs;
  // Report obvious errors before uploading anything.
  if (chunkBytes === null) linesInHead(await readFileHead(file));
  onProgress(0, file.size);
  const ref = await lull.put(file, {
    name: file.name,
    ...(expiresAt !== undefined && { expiresAt }),
    type: chunkBytes === null ? 'text/plain' : file.type,
    onProgress,
  });
  return from(ref);
}
