// A shared file that `node:fs` has opened for reading, and the table of descriptors.

interface ReadOptions {
  readonly buffer?: ArrayBufferView;
  readonly offset?: number | null | undefined;
  readonly length?: number | null | undefined;
  readonly position?: number | bigint | null | undefined;
}

const openFiles = new Map<number, OpenFile>();
/** The standard streams have those below. */
let nextDescriptor = 3;

export class OpenFile {
  readonly fd = nextDescriptor++;
  /** The whole file, once an asynchronous read has asked for it. */
  loading: Promise<Uint8Array> | undefined;
  #position = 0;

  constructor(readonly path: string | URL) {
    openFiles.set(this.fd, this);
  }

  static of(fd: number): OpenFile {
    const file = openFiles.get(fd);
    if (file !== undefined) return file;
    throw Object.assign(new Error(`EBADF: bad file descriptor ${fd}`), { code: 'EBADF' });
  }

  close(): void {
    openFiles.delete(this.fd);
  }

  /** `args`: those of `fs.read` between the descriptor and the callback, in any of its forms. */
  read(bytes: Uint8Array, args: readonly unknown[]) {
    const { buffer = Buffer.alloc(16_384), offset, length, position } = optionsOf(args);
    const target = new Uint8Array(buffer.buffer, buffer.byteOffset, buffer.byteLength);
    const isSequential = Number(position ?? -1) === -1;
    const start = isSequential ? this.#position : Number(position);
    const part = bytes.subarray(start, start + (length ?? target.length - (offset ?? 0)));
    target.set(part, offset ?? 0);
    if (isSequential) this.#position += part.length;
    return { bytesRead: part.length, buffer };
  }

  readToEnd(bytes: Uint8Array): Uint8Array {
    const rest = bytes.subarray(this.#position);
    this.#position = bytes.length;
    return rest;
  }
}

function optionsOf([buffer, offset, length, position]: readonly unknown[]): ReadOptions {
  if (!ArrayBuffer.isView(buffer)) return buffer ?? {};
  if (typeof offset === 'object' && offset !== null) return { ...offset, buffer };
  return { buffer, offset, length, position } as ReadOptions;
}
