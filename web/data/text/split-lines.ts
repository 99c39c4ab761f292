// Splits text into lines, for any encoding and line ending. The form, trial runs, jobs and the CLI
// all read lines through this file.
import { concatBytes } from '../../lib/bytes/bytes.ts';
import { segmentBytesMax } from '../../protocol/limits.ts';
import { binaryFormatOf } from './file-format.ts';

/** LF, CR LF, or CR alone, as spreadsheets save it for the Mac. */
const lineEnd = /\r\n?|\n/;
const remedy = 'Save the file as UTF-8 and try again.';

/** The data is not lines of text in a known encoding. The message names the line and the remedy. */
export class NotTextError extends Error {}

/** Returns the lines without their endings. A final line end does not start another line. */
export function linesOf(text: string): string[] {
  const lines = text.split(lineEnd).map(withoutMark);
  if (lines.at(-1) === '') lines.pop();
  return lines;
}

/** `encoding` overrides detection by byte-order mark. @throws NotTextError */
export function linesIn(bytes: Uint8Array, encoding?: string): string[] {
  const reader = new LineReader(encoding);
  return [...reader.push(bytes), ...reader.end()];
}

/** Decodes a text that fits in memory, and normalises its line ends to LF. @throws NotTextError */
export const textIn = (bytes: Uint8Array, encoding?: string): string =>
  linesIn(bytes, encoding)
    .map((line) => `${line}\n`)
    .join('');

/** A streaming reader. Chunks may be split at any byte. */
export class LineReader {
  #decoders: { readonly strict: TextDecoder; readonly lenient: TextDecoder } | undefined;
  /** Buffers the first byte, because detecting the encoding takes two. */
  #head: Uint8Array = new Uint8Array();
  /** A CR, whose LF may come next. */
  #held = '';
  /** The start of an unfinished line. */
  #rest = '';
  #read = 0;
  #binaryFormat: string | undefined;

  constructor(private readonly encoding?: string) {}

  /** Returns the lines that this chunk completes. @throws NotTextError */
  push(bytes: Uint8Array): string[] {
    if (this.#rest.length > segmentBytesMax)
      throw new NotTextError(
        `Line ${(this.#read + 1).toLocaleString('en')} is longer than ${segmentBytesMax / 2 ** 20} MiB, the limit for one line. Split it.`,
      );
    return this.#take(bytes, true);
  }

  /** Returns the last line, if it has no line end. @throws NotTextError */
  end(): string[] {
    const lines = this.#take(new Uint8Array(), false);
    return this.#rest === '' ? lines : [...lines, withoutMark(this.#rest)];
  }

  #take(bytes: Uint8Array, more: boolean): string[] {
    const text = this.#held + this.#decoded(bytes, more);
    this.#held = more && text.endsWith('\r') ? '\r' : '';
    const lines = text.slice(0, text.length - this.#held.length).split(lineEnd);
    lines[0] = this.#rest + lines[0]!;
    this.#rest = lines.pop()!;
    this.#read += lines.length;
    return lines.map(withoutMark);
  }

  #decoded(part: Uint8Array, more: boolean): string {
    let bytes = part;
    if (this.#decoders === undefined) {
      bytes = concatBytes([this.#head, part]);
      if (more && bytes.length < 2) {
        this.#head = bytes;
        return '';
      }
      this.#binaryFormat = binaryFormatOf(bytes);
      const encoding = this.encoding ?? encodingOf(bytes);
      this.#decoders = {
        strict: new TextDecoder(encoding, { fatal: true }),
        lenient: new TextDecoder(encoding),
      };
    }
    // The strict decoder detects an error, and the lenient one locates it.
    const text = this.#decoders.lenient.decode(bytes, { stream: more });
    const nul = text.indexOf('\0');
    if (nul >= 0)
      throw this.#errorAt(
        text,
        nul,
        'contains a NUL byte, so the file is binary, or UTF-16 without a byte-order mark',
      );
    try {
      this.#decoders.strict.decode(bytes, { stream: more });
    } catch {
      const encoding = this.#decoders.strict.encoding.toUpperCase();
      throw this.#errorAt(
        text,
        text.indexOf('\uFFFD'),
        `is not valid ${encoding}, and may be Windows-1252`,
      );
    }
    return text;
  }

  #errorAt(text: string, at: number, what: string): NotTextError {
    if (this.#binaryFormat) return new NotTextError(`The file is ${this.#binaryFormat}, not text.`);
    const line = this.#read + (this.#held + text.slice(0, at)).split(lineEnd).length;
    return new NotTextError(`Line ${line.toLocaleString('en')} ${what}. ${remedy}`);
  }
}

/** Detects the encoding from the byte-order mark. Default: UTF-8. */
export const encodingOf = ([first, second]: Uint8Array) =>
  first === 0xff && second === 0xfe
    ? 'utf-16le'
    : first === 0xfe && second === 0xff
      ? 'utf-16be'
      : 'utf-8';

/**
 * Concatenated files have a byte-order mark at the start of each; donors drop it from every line.
 */
const withoutMark = (line: string) => (line.startsWith('\uFEFF') ? line.slice(1) : line);
