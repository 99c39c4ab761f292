// The stream that `fs.createReadStream` returns. Like Node's, it opens its file before anybody
// reads from it.
import { Readable, finished } from 'node:stream';
import { defer } from './callbacks.ts';
import { OpenFile } from './open-file.ts';

type Done = (error?: Error | null) => void;

export interface ReadStreamOptions {
  readonly fd?: number | { readonly fd: number } | null;
  readonly start?: number;
  readonly end?: number;
  readonly autoClose?: boolean;
  readonly highWaterMark?: number;
}

export class ReadStream extends Readable {
  readonly path: string | URL | undefined;
  fd: number | null;
  bytesRead = 0;
  readonly #options: ReadStreamOptions;
  readonly #load: (file: OpenFile) => Promise<Uint8Array>;
  #opened: { readonly file: OpenFile; readonly bytes: Uint8Array } | undefined;

  constructor(
    path: string | URL | null,
    options: ReadStreamOptions,
    load: (file: OpenFile) => Promise<Uint8Array>,
  ) {
    const { fd, autoClose = true, highWaterMark = 65_536 } = options;
    super({ ...options, highWaterMark, autoDestroy: autoClose });
    this.fd = typeof fd === 'number' ? fd : (fd?.fd ?? null);
    this.path = this.fd === null ? path! : undefined;
    [this.#options, this.#load] = [options, load];
  }

  get pending(): boolean {
    return this.fd === null;
  }

  override _construct(done: Done): void {
    const file = this.fd === null ? new OpenFile(this.path!) : OpenFile.of(this.fd);
    const onLoad = (bytes: Uint8Array) => {
      const isNew = this.pending;
      [this.fd, this.#opened] = [file.fd, { file, bytes }];
      done();
      if (!isNew) return;
      this.emit('open', file.fd);
      this.emit('ready');
    };
    const onError = (error: Error) => {
      file.close();
      done(error);
    };
    this.#load(file).then(
      (bytes) => defer(onLoad, bytes),
      (error: Error) => defer(onError, error),
    );
  }

  override _read(size: number): void {
    const [{ start, end = Infinity }, { file, bytes }] = [this.#options, this.#opened!];
    const at = (start ?? 0) + this.bytesRead;
    const buffer = Buffer.alloc(Math.max(0, Math.min(size, bytes.length, end + 1 - at)));
    const { bytesRead } = file.read(bytes, [{ buffer, position: start === undefined ? null : at }]);
    this.bytesRead += bytesRead;
    defer(() => this.push(bytesRead > 0 ? buffer.subarray(0, bytesRead) : null));
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#opened?.file.close();
    this.fd = null;
    done(error);
  }

  close(done?: Done): void {
    if (done) finished(this, done);
    this.destroy();
  }
}
