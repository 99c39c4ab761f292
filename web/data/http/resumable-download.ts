// Downloads one immutable file over HTTP. There is no deadline while bytes arrive, and after a
// broken or silent connection a Range request asks for the rest.
import { backoffMs } from '../../lib/async/backoff.ts';

export interface RequestOptions {
  readonly signal: AbortSignal;
  readonly headers: Readonly<Record<string, string>>;
}

/** A connection may be silent for this long, which exceeds the site's long poll for a package. */
const defaultStallMs = 30_000;
/**
 * The most attempts in a row that may bring no new byte. The pauses between them add up to about
 * `stallMs`.
 */
const attemptsMax = 6;
const errorTextCharsMax = 1_000;

export class StallError extends Error {
  constructor() {
    super('the server stopped responding');
  }
}

export class StatusError extends Error {
  constructor(
    readonly status: number,
    readonly text: string,
  ) {
    super(`the server responded with status ${status}`);
  }
}

export class ResumableDownload {
  #doneBytes = 0;
  #totalBytes: number | undefined;
  readonly #parts: Uint8Array<ArrayBuffer>[] = [];

  constructor(
    private readonly request: (options: RequestOptions) => Promise<Response>,
    private readonly stallMs = defaultStallMs,
  ) {}

  get doneBytes(): number {
    return this.#doneBytes;
  }

  /** Skips the file's first bytes, which the caller has from elsewhere. Call it before `chunks`. */
  from(offset: number): this {
    this.#doneBytes = offset;
    return this;
  }

  /**
   * Returns the whole file. After a rejection, another call resumes the download.
   * @throws as `chunks` does
   */
  async blob(
    onProgress: (doneBytes: number, totalBytes: number) => void,
    signal?: AbortSignal,
  ): Promise<Blob> {
    for await (const chunk of this.chunks(signal)) {
      this.#parts.push(chunk);
      onProgress(this.#doneBytes, this.#totalBytes ?? this.#doneBytes);
    }
    return new Blob(this.#parts);
  }

  /**
   * Yields the bytes that no earlier call has yielded. A download that has not begun fails at once,
   * because its server is probably absent.
   * @throws StatusError, StallError, or the error of the request
   */
  async *chunks(signal?: AbortSignal): AsyncGenerator<Uint8Array<ArrayBuffer>> {
    for (let failures = 0; this.#doneBytes !== this.#totalBytes;) {
      const before = this.#doneBytes;
      try {
        return yield* this.#attempt(signal);
      } catch (error) {
        failures = this.#doneBytes > before ? 0 : failures + 1;
        const isFinal = error instanceof StatusError && error.status < 500;
        if (isFinal || signal?.aborted || this.#doneBytes === 0 || failures === attemptsMax)
          throw error;
      }
      if (failures > 0) await sleep(backoffMs(failures, this.stallMs / 2 ** (attemptsMax - 1)));
    }
  }

  async *#attempt(signal: AbortSignal | undefined): AsyncGenerator<Uint8Array<ArrayBuffer>> {
    const connection = new AbortController();
    const abort = () => connection.abort();
    let stall = setTimeout(abort, this.stallMs);
    signal?.addEventListener('abort', abort);
    try {
      signal?.throwIfAborted();
      const response = await this.request({
        signal: connection.signal,
        headers: this.#doneBytes === 0 ? {} : { Range: `bytes=${this.#doneBytes}-` },
      });
      if (!response.ok) throw new StatusError(response.status, await startOf(response));
      let at = this.#firstByteOf(response);
      const reader = response.body?.getReader();
      for (let read = await reader?.read(); read?.value; read = await reader?.read()) {
        clearTimeout(stall);
        stall = setTimeout(abort, this.stallMs);
        // A server that ignores ranges starts over.
        const fresh = (read.value as Uint8Array<ArrayBuffer>).subarray(this.#doneBytes - at);
        at += read.value.length;
        this.#doneBytes += fresh.length;
        if (fresh.length > 0) yield fresh;
      }
      if (at < (this.#totalBytes ?? this.#doneBytes)) throw new Error('the response was cut short');
      this.#totalBytes = at;
    } catch (error) {
      throw connection.signal.aborted ? new StallError() : error;
    } finally {
      clearTimeout(stall);
      signal?.removeEventListener('abort', abort);
      abort();
    }
  }

  /** @throws Error if the response does not continue the bytes so far */
  #firstByteOf({ status, headers }: Response): number {
    const range = /^bytes (\d+)-\d+\/(\d+)$/.exec(headers.get('content-range') ?? '');
    // With a content coding, the length is not that of the bytes that arrive here.
    const length = headers.has('content-encoding') ? null : headers.get('content-length');
    const [first, total] = status === 206 ? [range?.[1], range?.[2]] : [0, length];
    if (total) this.#totalBytes ??= Number(total);
    if (!(Number(first) <= this.#doneBytes) || (total && Number(total) !== this.#totalBytes))
      throw new Error('the file changed during its download');
    return Number(first);
  }
}

const sleep = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

/** Reads only the start of an error's body, which may be endless. */
async function startOf({ body }: Response): Promise<string> {
  const reader = body?.pipeThrough(new TextDecoderStream()).getReader();
  let text = '';
  for (let read = await reader?.read(); read?.value; read = await reader?.read())
    if ((text += read.value).length > errorTextCharsMax) break;
  return text;
}
