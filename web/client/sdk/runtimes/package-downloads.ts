// Fetches what one resolution of Python packages needs. Each file is fetched once, with progress.
import { RegistryClient } from '../../../data/packages/registry-client.ts';
import type { ObjectRef } from '../../api/types.ts';
import { untracked, type TrackTransfer } from '../storage/transfers.ts';
import type { NamedSources } from './named-packages.ts';
import type { SitePackages, SiteRequest } from './site-packages.ts';

export interface DownloadSources {
  /** Default: `fetch`. */
  readonly request?: SiteRequest | undefined;
  /** Follows the downloads from the site. */
  readonly track?: TrackTransfer;
  /** Names the packages whose first byte has yet to arrive, whenever they change. */
  readonly onWait?: (names: readonly string[]) => void;
  readonly read: (ref: ObjectRef) => Promise<Uint8Array>;
  readonly signal?: AbortSignal;
  /** Keeps the index's answers for later resolutions, because browsers may not cache them. */
  readonly cache?: Map<string, unknown>;
}

const cachedMax = 500;

export function packageDownloads(
  site: SitePackages,
  { read, track = untracked, onWait, signal, cache }: DownloadSources,
): Omit<NamedSources, 'given' | 'site' | 'kept'> {
  const index = new RegistryClient(site.request);
  const awaited = new Set<string>();
  const started = new Map<string, Promise<unknown>>();

  function once<T>(
    key: string,
    name: string,
    download: (onProgress: (doneBytes: number, totalBytes: number) => void) => Promise<T>,
  ): Promise<T> {
    if (!started.has(key)) {
      awaited.add(name);
      onWait?.([...awaited]);
      const arrived = () => void (awaited.delete(name) && onWait?.([...awaited]));
      const transfer = track((report) => download((...sizes) => (arrived(), report(...sizes))));
      started.set(key, transfer.finally(arrived));
    }
    return started.get(key) as Promise<T>;
  }

  const cached: typeof once = async (key, name, download) => {
    const value = cache?.get(key) ?? (await once(key, name, download));
    if (cache?.set(key, value) && cache.size > cachedMax) cache.clear();
    return value as never;
  };

  return {
    fromJob: async ({ file }) =>
      file instanceof File ? file : new File([(await read(file)) as BlobPart], file.name),
    fromSite: (locked) =>
      once(`site ${locked.file_name}`, locked.name, (onProgress) =>
        site.file(locked, onProgress, signal),
      ),
    listIndex: (name) =>
      cached(
        `project ${name}`,
        name,
        async () => (await index.pythonProject(name, { signal })).files,
      ),
    fromIndex: (name, file) =>
      cached(
        `index ${file.filename}`,
        name,
        async (onProgress) =>
          new File([await index.wheel(name, file, { onProgress, signal })], file.filename),
      ),
  };
}
