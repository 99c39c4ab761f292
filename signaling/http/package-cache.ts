// Downloads Python packages on first use, verifies them against the lock file, and keeps them on
// disk. Only files of the lock file can be requested, so visitors can neither choose an address nor
// make the cache larger than Pyodide's distribution.
import { createHash, randomUUID } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { open, rename, rm, type FileHandle } from 'node:fs/promises';
import type { IncomingMessage } from 'node:http';
import { join } from 'node:path';
import {
  ResumableDownload,
  StallError,
  type RequestOptions,
} from '../../web/data/http/resumable-download.ts';
import {
  packageFolderUrl,
  type LockedPackage,
} from '../../web/data/values/python/pyodide-lock-file.ts';
import type { ServerLimits } from '../limits.ts';
import { inheritOwner, makePrivateFolder } from '../owned-files.ts';
import { getThrough, isCompressed, toResponse } from './outbound-proxy.ts';

const redirectsMax = 20;
const brokenConnection = /^(?:ECONNRESET|EPIPE|ETIMEDOUT)$/;

export interface MirrorOptions {
  /** Ends with a slash. */
  readonly url: string;
  readonly cacheDirectory: string;
  readonly proxyFor: (url: URL) => URL | undefined;
}

/** Its message is shown to visitors, so it names neither the mirror nor a path. */
export class DownloadError extends Error {
  constructor(
    message: string,
    /** See `PackageProblem`. */
    readonly isRetryable = false,
  ) {
    super(message);
  }
}

type Package = Pick<LockedPackage, 'file_name' | 'sha256' | 'release_url'>;

export class PackageCache {
  /** By file name: verified files, and downloads in progress. */
  readonly #paths = new Map<string, Promise<string>>();
  readonly #closed = new AbortController();

  constructor(
    private readonly mirror: MirrorOptions,
    private readonly limits: Pick<ServerLimits, 'packageBytesMax' | 'packageStallMs'>,
    private readonly report: (message: string) => void,
  ) {}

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

  /** Whether the mirror has this file, or had it if it cannot be reached now. Downloads nothing. */
  async has(wanted: Package, signal: AbortSignal): Promise<boolean> {
    try {
      (await this.#open(this.#urlOf(wanted), { signal, headers: {} })).destroy();
      return true;
    } catch (error) {
      return !(error instanceof DownloadError) && existsSync(this.#cachedPath(wanted));
    }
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
    const { cacheDirectory } = this.mirror;
    const url = packageFolderUrl(requested, this.mirror.url);
    const path = this.#cachedPath(requested);
    if ((await digestOf(path).catch(() => undefined)) === requested.sha256) return path;
    // Several servers may share the folder.
    const partial = `${path}.${randomUUID()}.part`;
    try {
      makePrivateFolder(cacheDirectory);
      const file = await open(partial, 'wx');
      try {
        await this.#download(requested, file);
      } finally {
        await file.close();
      }
      inheritOwner(partial);
      await rename(partial, path);
      return path;
    } catch (error) {
      await rm(partial, { force: true }).catch(() => undefined);
      const failure =
        error instanceof DownloadError
          ? error
          : new DownloadError(`the file could not be saved (${codeOf(error)})`);
      const proxy = this.mirror.proxyFor(new URL(url));
      const route = proxy === undefined ? '' : ` through the proxy ${proxy.host}`;
      if (!this.#closed.signal.aborted)
        this.report(
          `Could not download ${requested.file_name} from ${url}${route} into ${cacheDirectory}: ${failure.message}.`,
        );
      throw failure;
    }
  }

  async #download(requested: Package, file: FileHandle): Promise<void> {
    const hash = createHash('sha256');
    let bytes = 0;
    for await (const chunk of this.#chunksOf(this.#urlOf(requested))) {
      if ((bytes += chunk.length) > this.limits.packageBytesMax)
        throw new DownloadError('the mirror sent a file that is too large');
      hash.update(chunk);
      await file.appendFile(chunk);
    }
    if (hash.digest('hex') !== requested.sha256)
      throw new DownloadError("the file's SHA-256 differs from the lock file's");
  }

  async *#chunksOf(url: URL): AsyncGenerator<Uint8Array> {
    // A CDN may store files compressed, and send them so whatever the request accepts. Its ranges
    // then count compressed bytes, so such a download can only start over.
    let takesRanges = true;
    const download = new ResumableDownload(async ({ signal, headers }) => {
      const message = await this.#open(url, { signal, headers: takesRanges ? headers : {} });
      takesRanges &&= !isCompressed(message);
      if (!takesRanges && message.statusCode === 206) throw new Error('a compressed range');
      return toResponse(message);
    }, this.limits.packageStallMs);
    try {
      yield* download.chunks(this.#closed.signal);
    } catch (error) {
      if (error instanceof DownloadError) throw error;
      if (error instanceof StallError)
        throw new DownloadError('the mirror stopped responding', true);
      const code = codeOf(error);
      throw new DownloadError(
        `the connection to the mirror failed (${code})`,
        download.doneBytes > 0 || brokenConnection.test(code),
      );
    }
  }

  /** A mirror on the local network may be out of the proxy's reach. */
  async #open(url: URL, options: RequestOptions): Promise<IncomingMessage> {
    const { proxyFor } = this.mirror;
    return this.#get(url, options, proxyFor).catch((error: Error) => {
      if (proxyFor(url) === undefined) throw error;
      return this.#get(url, options, () => undefined).catch(() => Promise.reject(error));
    });
  }

  async #get(
    url: URL,
    options: RequestOptions,
    proxyFor: MirrorOptions['proxyFor'],
    redirects = 0,
  ): Promise<IncomingMessage> {
    const headers = { 'User-Agent': 'lull', 'Accept-Encoding': 'identity', ...options.headers };
    const response = await getThrough(proxyFor(url), url, { ...options, headers });
    const status = response.statusCode!;
    if (status === 200 || status === 206) return response;
    response.destroy();
    const { location } = response.headers;
    if (status >= 300 && status < 400 && location !== undefined && redirects < redirectsMax)
      return this.#get(new URL(location, url), options, proxyFor, redirects + 1);
    throw new DownloadError(
      `the ${status === 407 ? 'proxy' : 'mirror'} answered with status ${status}`,
      status >= 500 || status === 408 || status === 429,
    );
  }
}

const codeOf = (error: unknown) => (error as NodeJS.ErrnoException | undefined)?.code ?? 'unknown';

async function digestOf(path: string): Promise<string> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  return hash.digest('hex');
}
