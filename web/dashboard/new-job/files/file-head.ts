// Reads the start of an input file, for a trial and to report errors before an upload.
import { LineReader, linesIn, NotTextError } from '../../../data/text/split-lines.ts';
import { readFileBytes } from '../../sources/read-file-bytes.ts';

/** How much of a text file is read. */
const headBytes = 1024 * 1024;

/** The first bytes of a file or an object, and its total size. */
export interface FileHead {
  readonly bytes: Uint8Array;
  readonly size: number;
}

/** @throws Error with a user-facing message if the file cannot be read */
export const readFileHead = async (file: File): Promise<FileHead> => ({
  bytes: await readFileBytes(file, 0, headBytes),
  size: file.size,
});

/**
 * The complete lines in the head.
 * @throws Error with a user-facing message if the data is not text
 */
export function linesInHead({ bytes, size }: FileHead): string[] {
  try {
    return bytes.length < size ? new LineReader().push(bytes) : linesIn(bytes);
  } catch (error) {
    throw error instanceof NotTextError
      ? new Error(`${error.message} For binary data, choose chunks instead of lines.`)
      : error;
  }
}
