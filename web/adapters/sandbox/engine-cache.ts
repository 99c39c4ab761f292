// Stores the files of engines in the browser, for later visits and for work without the server. The
// page does this itself, because browsers end a service worker's event before a slow download ends.
// Browsers may refuse or evict a cache, so every failure counts as a miss.
import { cacheStorage } from '../storage/site-data.ts';

const open = async () => cacheStorage()?.open('lull-engines');

export async function cachedFile(path: string): Promise<Blob | undefined> {
  try {
    return await (await (await open())?.match(path))?.blob();
  } catch {
    return undefined;
  }
}

/** Also deletes the files of other builds, which are not among the `current` paths. */
export async function cacheFile(
  path: string,
  file: Blob,
  current: readonly string[],
): Promise<void> {
  try {
    const cache = await open();
    if (cache === undefined) return;
    for (const request of await cache.keys())
      if (!current.includes(new URL(request.url).pathname)) await cache.delete(request);
    await cache.put(path, new Response(file));
  } catch {
    // The next visit downloads the file again.
  }
}
