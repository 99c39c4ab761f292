// Writes to standard output, and turns every incomplete write (full disk, broken pipe) into an
// OutputError.
import { writeFile } from 'node:fs';
import { Socket } from 'node:net';
import type { Writable } from 'node:stream';
import { getSystemErrorMap, promisify } from 'node:util';
import { awaitsEndOfPipe } from './pipe-reader.ts';

export class OutputError extends Error {
  constructor(
    message: string,
    /** The reader has closed the pipe, as `head` does. */
    readonly isBrokenPipe = false,
  ) {
    super(message);
  }
}

/** In the system's words, such as "no space left on device". */
export function causeOf(error: unknown): string {
  const { errno = 0, message } = error as NodeJS.ErrnoException;
  return getSystemErrorMap().get(errno)?.[1] ?? message;
}

export class StdoutWriter {
  constructor(
    private readonly stream: Writable & { readonly fd: number; readonly isTTY?: boolean },
  ) {
    // `write` reports errors to its caller.
    stream.on('error', () => undefined);
  }

  get isTerminal(): boolean {
    return this.stream.isTTY === true;
  }

  /** Whether what was written has reached a file, a terminal, or a reader that wants all of it. */
  async isDelivered(): Promise<boolean> {
    return this.isTerminal || !(this.stream instanceof Socket) || awaitsEndOfPipe(this.stream.fd);
  }

  /** Resolves once all of `text` is written. @throws OutputError */
  async write(text: string | Uint8Array): Promise<void> {
    const { stream } = this;
    try {
      if (stream instanceof Socket)
        await new Promise<void>((resolve, reject) =>
          stream.write(text, (error) => (error ? reject(error) : resolve())),
        );
      // Node's stream for a file silently drops the rest of a partial write.
      else await promisify(writeFile)(stream.fd, text);
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      throw new OutputError(
        `Standard output cannot be written: ${causeOf(error)}.`,
        code === 'EPIPE' || code === 'ERR_STREAM_DESTROYED',
      );
    }
  }
}
