// Measures how fast results arrive. Large ones may do so long after they were computed.
import type { ResultBatch } from './formatted-result-stream.ts';

const shownBytesMin = 1024 * 1024;

export interface Download {
  readonly items: number;
  readonly bytes: number;
  readonly bytesPerSecond: number;
}

export class DownloadMeter {
  #items = 0;
  #bytes = 0;
  /** The wait for the first batch says nothing about the rate. */
  #first: { readonly atMs: number; readonly bytes: number } | undefined;

  add(
    { chunks, files, ranges }: Pick<ResultBatch, 'chunks' | 'files' | 'ranges'>,
    nowMs: number,
  ): void {
    for (const [first, end] of ranges) this.#items += end - first;
    for (const chunk of chunks) this.#bytes += chunk.length;
    for (const { bytes } of files) this.#bytes += bytes.length;
    this.#first ??= { atMs: nowMs, bytes: this.#bytes };
  }

  /** Undefined while too little has arrived to be worth showing. */
  read(nowMs: number): Download | undefined {
    const first = this.#first;
    if (first === undefined || this.#bytes - first.bytes < shownBytesMin) return undefined;
    const bytesPerSecond = (1_000 * (this.#bytes - first.bytes)) / (nowMs - first.atMs);
    return { items: this.#items, bytes: this.#bytes, bytesPerSecond };
  }
}
