// Gets the files of one engine: from the browser's cache, else from peers, else from the site.
// Other tabs may read their segments meanwhile and afterwards.
import type { EngineFile, SiteEngine } from '../../data/http/engine-index.ts';
import { ResumableDownload } from '../../data/http/resumable-download.ts';
import { hexOf } from '../../lib/bytes/bytes.ts';
import { PartialFile } from '../../lib/bytes/partial-file.ts';
import type { Transfer } from '../../protocol/jobs/activity.ts';
import { TransferMeter } from '../../protocol/jobs/transfer-meter.ts';
import { engineSegmentBytes } from '../../protocol/limits.ts';
import type { SharedEngine } from '../../platform/ports.ts';
import { cachedFile, cacheFile } from './engine-cache.ts';

export const filesOf = ({ script, assets }: SiteEngine): EngineFile[] => [
  script,
  ...Object.values(assets),
];

const sum = (numbers: readonly number[]) => numbers.reduce((a, b) => a + b, 0);

export class EngineDownload implements SharedEngine {
  readonly id: string;
  readonly hashes: readonly string[];
  readonly #files: readonly EngineFile[];
  /** The segments of all files, one file after another. */
  readonly #segments: readonly { readonly file: EngineFile; readonly index: number }[];
  /** The incomplete files. They outlast a failure, so that the next attempt resumes. */
  readonly #partial = new Map<EngineFile, PartialFile>();
  /** The callback that reports progress. It is set only during `fetch`. */
  #reportProgress: (() => void) | undefined;

  /** `currentPaths` are the paths of all the site's engine files, which the cache retains. */
  constructor(
    engine: SiteEngine,
    private readonly currentPaths: readonly string[],
    private readonly onDownloaded: (bytes: number) => void,
  ) {
    this.#files = filesOf(engine);
    this.id = this.#files.map(({ sha256 }) => sha256.slice(0, 12)).join('');
    this.hashes = this.#files.flatMap(({ segments }) => segments);
    this.#segments = this.#files.flatMap((file) =>
      file.segments.map((_, index) => ({ file, index })),
    );
  }

  /**
   * Returns the files as the site serves them, in the order of `filesOf`. Calls must not overlap.
   * @throws StatusError, or another Error if a download fails or is damaged
   */
  async fetch(
    report: (progress: Transfer) => void,
    fromPeers?: () => Promise<void>,
  ): Promise<Blob[]> {
    const files = this.#files;
    const cached = await Promise.all(files.map(({ path }) => cachedFile(path)));
    for (const [at, file] of files.entries())
      if (cached[at] !== undefined) this.#partial.delete(file);
      else if (!this.#partial.has(file))
        this.#partial.set(file, new PartialFile(file.bytes, engineSegmentBytes));
    const meter = new TransferMeter(performance);
    const totalBytes = sum(files.map(({ bytes }) => bytes));
    const doneBytesOf = (file: EngineFile) => this.#partial.get(file)?.doneBytes ?? file.bytes;
    this.#reportProgress = () => report(meter.read(sum(files.map(doneBytesOf)), totalBytes));
    try {
      if (this.#partial.size > 0) await fromPeers?.();
      const loads = files.map(async (file, at) => cached[at] ?? this.#complete(file));
      // The next attempt must not find a download still running.
      await Promise.allSettled(loads);
      const blobs = await Promise.all(loads);
      this.#partial.clear();
      return blobs;
    } finally {
      this.#reportProgress = undefined;
      for (const partial of this.#partial.values()) partial.abandonReads();
    }
  }

  async isComplete(): Promise<boolean> {
    const cached = await Promise.all(this.#files.map(({ path }) => cachedFile(path)));
    return !cached.includes(undefined);
  }

  async missingBytes(): Promise<number> {
    const missingOf = async (file: EngineFile) =>
      (await cachedFile(file.path)) ? 0 : file.bytes - (this.#partial.get(file)?.doneBytes ?? 0);
    return sum(await Promise.all(this.#files.map(missingOf)));
  }

  missingSegments(): number[] {
    return [...this.#segments.keys()].filter((at) => {
      const { file, index } = this.#segments[at]!;
      return this.#partial.get(file)?.missingSegments().includes(index);
    });
  }

  async read(segment: number): Promise<Uint8Array | undefined> {
    const { file, index } = this.#segments[segment] ?? {};
    if (file === undefined || index === undefined) return undefined;
    const partial = this.#reportProgress && this.#partial.get(file);
    if (partial !== undefined) return partial.read(index);
    const start = index * engineSegmentBytes;
    const slice = (await cachedFile(file.path))?.slice(start, start + engineSegmentBytes);
    const bytes = await slice?.arrayBuffer().catch(() => undefined);
    return bytes && new Uint8Array(bytes);
  }

  write(segment: number, bytes: Uint8Array): void {
    const { file, index } = this.#segments[segment]!;
    this.#partial.get(file)?.write(index * engineSegmentBytes, bytes);
    this.#reportProgress?.();
  }

  /** Downloads the rest of the file from the site, verifies the whole, and caches it. */
  async #complete(file: EngineFile): Promise<Blob> {
    const { path, sha256 } = file;
    const partial = this.#partial.get(file)!;
    // An earlier release's service worker may still control this page. It leaves only Range
    // requests alone.
    const download = new ResumableDownload(({ signal, headers }) =>
      fetch(path, { signal, headers: { Range: 'bytes=0-', ...headers } }),
    ).from(partial.firstGap);
    if (partial.firstGap < file.bytes)
      for await (const chunk of download.chunks()) {
        partial.write(download.doneBytes - chunk.length, chunk);
        this.onDownloaded(chunk.length);
        this.#reportProgress?.();
      }
    if (hexOf(new Uint8Array(await crypto.subtle.digest('SHA-256', partial.bytes))) !== sha256) {
      partial.abandonReads();
      this.#partial.set(file, new PartialFile(file.bytes, engineSegmentBytes));
      throw new Error(`${path} does not match its hash`);
    }
    const blob = new Blob([partial.bytes]);
    await cacheFile(path, blob, this.currentPaths);
    return blob;
  }
}
