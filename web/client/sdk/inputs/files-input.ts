// Validates a `{ files }` input, in which each file is one item.
import { isFile } from '../../../lib/encoding/file-values.ts';
import { describeOversize } from '../../../protocol/jobs/item-size.ts';
import { badInput, LullError } from '../errors.ts';
import type { Inputs } from '../../api/types.ts';

/** @throws LullError 'bad-input' for an entry that is not a file */
export function filesAsItems(files: Extract<Inputs, { files: unknown }>['files']): readonly Blob[] {
  const raw: unknown = files;
  if (typeof raw !== 'object' || raw === null || !('length' in raw))
    throw badInput('"files" must be a list of Files or Blobs.');
  return Array.from(files, (file, index) => {
    if (!isFile(file)) throw badInput(`files[${index}] is not a File or Blob.`);
    return file;
  });
}

/** Refuses an oversized file before any item is read. @throws LullError 'too-large' */
export function checkFileSizes(items: readonly unknown[], bytesMax: number): void {
  items.forEach((item, index) => {
    if (isFile(item) && item.size > bytesMax)
      throw new LullError(
        'too-large',
        `${item.name ?? `File ${index}`} has ${describeOversize(item.size, bytesMax)}.`,
      );
  });
}
