// The Worker's requests to the page: reading chunks of shared files, within the relay's concurrency
// limit, storing checkpoints, and fetching compiled code.
import { concatBytes } from '../../web/lib/bytes/bytes.ts';
import type { FileLike } from '../../web/lib/encoding/file-values.ts';
import { newerCodeRequest } from '../../web/protocol/sandbox/code-cache.ts';
import {
  readBytesMax,
  pendingRequestsMax,
  type HostResponse,
  type WorkerRequest,
} from '../../web/protocol/sandbox/frame-messages.ts';
import { ReadTime } from './read-time.ts';

export type PageRequest = WorkerRequest | typeof newerCodeRequest;

export class PageRequests {
  readTime: ReadTime;
  readonly #pending = new Map<number, (response: HostResponse) => void>();
  readonly #waiting: (() => void)[] = [];
  #nextId = newerCodeRequest.id + 1;

  constructor(
    private readonly post: (question: PageRequest, transfer?: Transferable[]) => void,
    private readonly bytesOf: (file: FileLike) => Promise<ArrayBuffer>,
    private readonly now: () => number,
  ) {
    this.readTime = new ReadTime(now);
  }

  /**
   * Bytes [from, end) of a shared file.
   * @throws Error with the page's message if they are unavailable
   */
  async read(file: number, from: number, end: number): Promise<Uint8Array<ArrayBuffer>> {
    const chunks: Promise<Uint8Array>[] = [];
    for (let at = from; at < end; at += readBytesMax)
      chunks.push(this.#readChunk(file, at, Math.min(end, at + readBytesMax)));
    return concatBytes(await Promise.all(chunks));
  }

  /**
   * Posts synchronously, so that code which never awaits can checkpoint too. Resolves when the page
   * has received the state.
   */
  async storeCheckpoint(index: number, state: Uint8Array<ArrayBuffer>): Promise<void> {
    const id = this.#nextId++;
    const response = new Promise<HostResponse>((resolve) => this.#pending.set(id, resolve));
    this.post({ t: 'keep', id, index, state }, [state.buffer]);
    await response;
  }

  /** See `CodeCache.newer`. */
  async newerCode(): Promise<ArrayBuffer> {
    const { id } = newerCodeRequest;
    const response = new Promise<HostResponse>((resolve) => this.#pending.set(id, resolve));
    this.post(newerCodeRequest);
    return this.bytesOf((await response).file!);
  }

  onResponse(response: HostResponse): void {
    this.readTime.onAnswer(response.id);
    this.#pending.get(response.id)?.(response);
    this.#pending.delete(response.id);
    this.#waiting.shift()?.();
  }

  /** The pending requests never settle. */
  abandon(): void {
    this.readTime = new ReadTime(this.now);
    this.#pending.clear();
    this.#waiting.length = 0;
  }

  async #readChunk(file: number, from: number, end: number): Promise<Uint8Array> {
    while (this.#pending.size >= pendingRequestsMax)
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    const id = this.#nextId++;
    const response = new Promise<HostResponse>((resolve) => this.#pending.set(id, resolve));
    const range = { file, from, end };
    this.readTime.onRequest(id, range);
    this.post({ t: 'ask', id, range });
    const { file: chunk, message } = await response;
    if (chunk === undefined) throw new Error(message);
    return new Uint8Array(await this.bytesOf(chunk));
  }
}
