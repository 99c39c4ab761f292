// Keeps a cache's folder within a size, by deleting the files that were used least recently.
import { createHash } from 'node:crypto';
import { readdir, rm, stat, utimes } from 'node:fs/promises';
import { join } from 'node:path';

/** Even the smallest file takes a block of the disk. */
const blockBytes = 4_096;
/** Matches unfinished downloads too, which a crash may have left. */
const ownFile = /^[a-f\d]{64}(?:\.[\w-]+\.part)?$/;

export class BoundedFolder {
  /** Sizes by path, with the least recently used first. */
  readonly #sizes = new Map<string, number>();
  #totalBytes = 0;
  #scanned: Promise<void> | undefined;

  constructor(
    private readonly directory: string,
    private readonly bytesMax: number,
  ) {}

  /** The name is a hash, so no text of a visitor or a publisher reaches the disk. */
  pathOf(key: string): string {
    return join(this.directory, createHash('sha256').update(key).digest('hex'));
  }

  /** Records that a file was written or read, and evicts others if the folder is too large. */
  async use(path: string): Promise<void> {
    await (this.#scanned ??= this.#scan());
    const found = await stat(path).catch(() => undefined);
    if (found === undefined) return;
    this.#forget(path);
    this.#record(path, found.size);
    const evicted: string[] = [];
    for (const oldest of this.#sizes.keys()) {
      if (this.#totalBytes <= this.bytesMax || oldest === path) break;
      this.#forget(oldest);
      evicted.push(oldest);
    }
    // The time of access keeps the order across a restart. Many disks do not update it themselves.
    await Promise.allSettled([
      utimes(path, new Date(), found.mtime),
      ...evicted.map((one) => rm(one)),
    ]);
  }

  async #scan(): Promise<void> {
    const names = await readdir(this.directory).catch(() => []);
    const found: { path: string; size: number; atimeMs: number }[] = [];
    for (const name of names.filter((one) => ownFile.test(one))) {
      const path = join(this.directory, name);
      const stats = await stat(path).catch(() => undefined);
      if (stats !== undefined) found.push({ path, size: stats.size, atimeMs: stats.atimeMs });
    }
    for (const { path, size } of found.toSorted((a, b) => a.atimeMs - b.atimeMs))
      this.#record(path, size);
  }

  #record(path: string, size: number): void {
    const bytes = Math.max(size, blockBytes);
    this.#sizes.set(path, bytes);
    this.#totalBytes += bytes;
  }

  #forget(path: string): void {
    this.#totalBytes -= this.#sizes.get(path) ?? 0;
    this.#sizes.delete(path);
  }
}
