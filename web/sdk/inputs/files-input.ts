// Validates a `{ files }` input, in which each file is one item.
import { isFile } from '../../kernel/lib/encoding/file-values.ts';
import { segmentBytesMax } from '../../kernel/limits.ts';
import { badInput, LullError } from '../errors.ts';
import type { Inputs } from '../types.ts';

/**
 * @throws LullError 'bad-input' for an entry that is not a file; 'too-large' for a file that does
 * not fit in an item
 */
export function filesAsItems(files: Extract<Inputs, { files: unknown }>['files']): readonly Blob[] {
  const raw: unknown = files;
  if (typeof raw !== 'object' || raw === null || !('length' in raw))
    throw badInput('"files" must be a list of Files or Blobs.');
  return Array.from(files, (file, index) => {
    if (!isFile(file)) throw badInput(`files[${index}] is not a File or Blob.`);
    if (file.size >= segmentBytesMax)
      throw new LullError(
        'too-large',
        `${file instanceof File ? file.name : `File ${index}`} is ${Math.ceil(file.size / 2 ** 20)} MiB; an item must be under ${segmentBytesMax / 2 ** 20} MiB. Map over its lines or chunks, or use a shared file.`,
      );
    return file;
  });
}
