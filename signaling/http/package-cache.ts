// Downloads Python packages on first use, verifies them against the lock file, and keeps them on
// disk. Only files of the lock file can be requested, so visitors can neither choose an address nor
// make the cache larger than Pyodide's distribution.
import { join } from 'node:path';
import { integrityFromHex } from '../../web/data/packages/integrity.ts';
import {
  packageFolderUrl,
  type LockedPackage,
} from '../../web/data/values/python/pyodide-lock-file.ts';
import type { ServerLimits } from '../limits.ts';
import { Upstream, type ProxyFor } from './upstream.ts';
import { hasIntegrity, saveFile, verified } from './verified-file.ts';

export interface MirrorOptions {
  /** Ends with a slash. */
  readonly url: string;
  readonly cacheDirectory: string;
  readonly proxyFor: ProxyFor;
}

type Package = Pick<LockedPackage, 'file_name' | 'sha256' | 'release_url'>;

export class PackageCache {
  /** By file name: verified files, and downloads in progress. */
  readonly #paths = new Map<string, Promise<string>>();
  readonly #closed = new AbortController();
  readonly #upstream: Upstream;

  constructor(
    private readonly mirror: MirrorOptions,
    limits: Pick<ServerLimits, 'packageBytesMax' | 'packageStallMs'>,
    private readonly report: (message: string) => void,
  ) {
    this.#upstream = new Upstream({
      noun: 'mirror',
      proxyFor: mirror.proxyFor,
      bytesMax: limits.packageBytesMax,
      stallMs: limits.packageStallMs,
      signal: this.#closed.signal,
    });
  }

  /**
   * Concurrent requests share one download; the next request after a failure tries again.
   * @throws DownloadError
   */
  pathOf(requested: Package): Promise<string> {
    let path = this.#paths.get(requested.file_name);
    if (path === undefined) {
      path = this.#load(requested);
      this.#paths.set(requested.file_name, path);
      path.catch(() => this.evict(requested));
    }
    return path;
  }

  /** For a file that was deleted while the server ran. */
  evict({ file_name: name }: Package): void {
    this.#paths.delete(name);
  }

  close(): void {
    this.#closed.abort();
  }

  /** Pyodide's releases reuse file names for other contents. */
  #cachedPath({ file_name: name, sha256 }: Package): string {
    return join(this.mirror.cacheDirectory, `${sha256.slice(0, 16)}-${name}`);
  }

  #urlOf(wanted: Package): URL {
    return new URL(
      packageFolderUrl(wanted, this.mirror.url) + encodeURIComponent(wanted.file_name),
    );
  }

  async #load(requested: Package): Promise<string> {
    const path = this.#cachedPath(requested);
    const integrity = integrityFromHex('sha256', requested.sha256);
    if (await hasIntegrity(path, integrity)) return path;
    try {
      const chunks = this.#upstream.chunks(this.#urlOf(requested));
      await saveFile(
        path,
        verified(chunks, integrity, "the file's SHA-256 differs from the lock file's"),
      );
      return path;
    } catch (error) {
      const url = packageFolderUrl(requested, this.mirror.url);
      if (!this.#closed.signal.aborted)
        this.report(
          `Could not download ${requested.file_name} from ${this.#upstream.describe(url)} into ${this.mirror.cacheDirectory}: ${(error as Error).message}.`,
        );
      throw error;
    }
  }
}
