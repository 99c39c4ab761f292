// Downloads the metadata and files of registries, and keeps both on disk. A file is only hashed,
// and never unpacked.
import { readFile, stat, utimes } from 'node:fs/promises';
import { json } from 'node:stream/consumers';
import type { Route } from '../../web/data/packages/registry-protocol.ts';
import { DownloadError, Upstream } from '../http/upstream.ts';
import { hasIntegrity, saveFile, verified } from '../http/verified-file.ts';
import type { ServerLimits } from '../limits.ts';
import { BoundedFolder } from './bounded-folder.ts';
import { registryFormats, type Listing } from './registry-formats.ts';
import type { RegistryAddress, RegistrySettings } from './registry-settings.ts';

/** Beyond this many waiting and running downloads, a request is refused. */
const pendingMax = 1_024;
/** Visitors can cause failures at will, so the log gets at most one in this time. */
const reportEveryMs = 10_000;

export interface Wanted extends Route {
  readonly address: RegistryAddress;
  /** Receives the size of each download and of each file that is returned. It may throw. */
  readonly charge: (bytes: number) => void;
}

/** Concurrent requests share one download, and the next request after a failure tries again. */
export class RegistryCache {
  readonly #folder: BoundedFolder;
  /** The downloads that wait or run, by the path of their file. */
  readonly #pending = new Map<string, Promise<void>>();
  readonly #waiting: (() => void)[] = [];
  readonly #closed = new AbortController();
  #reportedAt = -Infinity;

  constructor(
    private readonly settings: RegistrySettings,
    private readonly limits: ServerLimits,
    private readonly report: (message: string) => void,
  ) {
    this.#folder = new BoundedFolder(settings.cacheDirectory, limits.registryCacheBytesMax);
  }

  /** While the registry is unreachable, its last answer is used. @throws DownloadError */
  async listing(wanted: Wanted): Promise<Listing> {
    const format = registryFormats[wanted.registry];
    const url = wanted.address.url + format.pathOf(wanted.name);
    const path = this.#folder.pathOf(`listing ${url}`);
    const saved = await savedListing(path);
    if (saved !== undefined && Math.abs(saved.ageMs) < this.limits.registryMetadataFreshMs) {
      await this.#folder.use(path);
      return saved.listing;
    }
    const headers = { Accept: format.accept, 'Accept-Encoding': 'gzip' };
    const upstream = this.#upstream(wanted, this.limits.registryMetadataBytesMax, headers);
    try {
      await this.#download(path, upstream.describe(url), async () => {
        const listing = await json(metered(upstream.chunks(new URL(url)), wanted))
          .then((document) => format.read(document, wanted.name, wanted.address.url))
          .catch((error: unknown) => {
            if (error instanceof DownloadError) throw error;
            throw new DownloadError(
              'bad-registry',
              "the registry's answer is not the expected JSON",
            );
          });
        await saveFile(path, JSON.stringify(listing));
      });
    } catch (error) {
      if (saved === undefined || (error as DownloadError).code !== 'unreachable') throw error;
      // Otherwise every request would wait for the registry to fail again.
      await utimes(path, new Date(), new Date()).catch(() => undefined);
      return saved.listing;
    }
    const fresh = await savedListing(path);
    if (fresh === undefined) throw new DownloadError('unreachable', "the site's cache is full");
    return fresh.listing;
  }

  /** Returns the path of a file that has the hash which its registry lists. @throws DownloadError */
  async file(wanted: Wanted, file: string): Promise<string> {
    const { files } = await this.listing(wanted);
    if (!Object.hasOwn(files, file)) throw new DownloadError('not-found', 'there is no such file');
    const { url, integrity } = files[file]!;
    const path = this.#folder.pathOf(`file ${url} ${integrity}`);
    // The charge comes first, because even hashing a cached file is work.
    const chargeSize = async () =>
      wanted.charge((await stat(path).catch(() => undefined))?.size ?? 0);
    await chargeSize();
    if (await hasIntegrity(path, integrity)) {
      await this.#folder.use(path);
      return path;
    }
    const upstream = this.#upstream(wanted, this.limits.packageBytesMax);
    await this.#download(path, upstream.describe(wanted.address.url), () => {
      const chunks = metered(upstream.chunks(new URL(url)), wanted);
      return saveFile(
        path,
        verified(chunks, integrity, 'its hash differs from the one that the registry lists'),
      );
    });
    await chargeSize();
    return path;
  }

  close(): void {
    this.#closed.abort();
  }

  #upstream({ address }: Wanted, bytesMax: number, headers = {}): Upstream {
    return new Upstream({
      noun: 'registry',
      proxyFor: this.settings.proxyFor,
      origins: address.origins,
      headers,
      bytesMax,
      stallMs: this.limits.packageStallMs,
      signal: this.#closed.signal,
    });
  }

  /** Runs `save` in its turn, unless a download of this path is pending already. */
  async #download(path: string, source: string, save: () => Promise<void>): Promise<void> {
    const shared = this.#pending.get(path);
    if (shared !== undefined) return shared;
    if (this.#pending.size >= pendingMax)
      throw new DownloadError('rate-limited', 'the site has too many downloads to do');
    const turn =
      this.#pending.size < this.limits.registryDownloadsMax
        ? Promise.resolve()
        : new Promise<void>((start) => this.#waiting.push(start));
    const download = turn
      .then(save)
      .then(() => this.#folder.use(path))
      .finally(() => {
        this.#pending.delete(path);
        this.#waiting.shift()?.();
      });
    this.#pending.set(path, download);
    download.catch((error: DownloadError) => this.#reportFailure(source, error));
    return download;
  }

  #reportFailure(source: string, { code, message, detail }: DownloadError): void {
    if (code === 'not-found' || this.#closed.signal.aborted) return;
    if (performance.now() - this.#reportedAt < reportEveryMs) return;
    this.#reportedAt = performance.now();
    this.report(`Could not download a package from ${source}: ${message}. ${detail}`.trim());
  }
}

async function* metered(
  chunks: AsyncIterable<Uint8Array>,
  { charge }: Wanted,
): AsyncGenerator<Uint8Array> {
  for await (const chunk of chunks) {
    charge(chunk.length);
    yield chunk;
  }
}

/** Returns undefined if the file is missing or damaged. */
async function savedListing(
  path: string,
): Promise<{ listing: Listing; ageMs: number } | undefined> {
  try {
    const ageMs = Date.now() - (await stat(path)).mtimeMs;
    return { listing: JSON.parse(await readFile(path, 'utf8')) as Listing, ageMs };
  } catch {
    return undefined;
  }
}
