// Reads a program's result as text and files. Results are untrusted, so the shape is validated
// first.
import { bytesIn } from '../../lib/bytes/buffer-views.ts';
import {
  fileBytes,
  filesIn,
  isFile,
  makeFile,
  type FileLike,
} from '../../lib/encoding/file-values.ts';
import { splitEffects, writtenFilesOf } from '../values/python/calls.ts';

const encoder = new TextEncoder();
/** Longer output is also offered as a file. */
const shownCharactersMax = 8_000;

export interface ProgramOutput {
  /** Bytes if the output is not text. */
  readonly stdout: string | Uint8Array;
  /** The files that the program wrote, by path. */
  readonly files: readonly (readonly [path: string, file: FileLike])[];
}

/** null if the value is not a program's output. */
export function programOutput(value: unknown): ProgramOutput | null {
  if (
    typeof value !== 'object' ||
    value === null ||
    !('exitCode' in value) ||
    !('stdout' in value) ||
    !('files' in value)
  )
    return null;
  const { stdout, files } = value;
  if (typeof files !== 'object' || files === null) return null;
  const printed = typeof stdout === 'string' ? stdout : bytesIn(stdout);
  return printed === undefined
    ? null
    : {
        stdout: printed,
        files: Object.entries(files).filter((entry): entry is [string, FileLike] =>
          isFile(entry[1]),
        ),
      };
}

/** JavaScript and Python jobs may return `{ stdout, files }` too, without an exit code. */
export const printedOf = (value: unknown): ProgramOutput | null =>
  typeof value === 'object' && value !== null && 'stdout' in value
    ? programOutput({ exitCode: 0, ...value })
    : null;

/**
 * What to show for a result in limited space. For a program, its output, or else the files it
 * wrote.
 */
export function resultSummaryOf(value: unknown): unknown {
  const output = programOutput(value);
  if (output === null) return value;
  if (output.stdout.length > 0)
    return typeof output.stdout === 'string' ? output.stdout.trim() : output.stdout;
  return output.files.length === 1
    ? output.files[0]![1]
    : output.files.map(([path]) => path).join(', ') || '(printed nothing)';
}

type NamedFile = readonly [path: string, file: FileLike];

/** The files that a program or a Python item wrote, and those inside the value that it returned. */
export function itemFilesOf(result: unknown): readonly NamedFile[] {
  const [value] = splitEffects(result);
  return [
    ...(programOutput(value)?.files ??
      filesIn(value).map((file, i) => [file.name || `file-${i + 1}`, file] as const)),
    ...writtenFilesOf(result).map(
      ([path, content]) => [path, makeFile(content, path, { type: '' })] as const,
    ),
  ];
}

/** The same, and a program's output if it is too long to show. */
export function resultFilesOf(result: unknown): readonly NamedFile[] {
  const stdout = programOutput(result)?.stdout ?? '';
  if (typeof stdout === 'string' && stdout.length <= shownCharactersMax) return itemFilesOf(result);
  const content = typeof stdout === 'string' ? encoder.encode(stdout) : stdout;
  return [['stdout', makeFile(content, 'stdout', { type: '' })], ...itemFilesOf(result)];
}

export const blobOf = (file: FileLike): Blob =>
  new Blob([new Uint8Array(fileBytes(file)!)], { type: file.type });

/** Formats an error. A Python traceback already ends with the name and message. */
export const errorText = ({
  name,
  message,
  stack,
}: {
  readonly name: string;
  readonly message: string;
  readonly stack: string;
}): string =>
  stack.startsWith('Traceback') ? stack : `${name}: ${message}${stack === '' ? '' : `\n${stack}`}`;
