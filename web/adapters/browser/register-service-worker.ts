// Registers the service worker that caches the site, so that it opens without the server. Nothing
// depends on it.
import { serviceWorkers } from '../storage/site-data.ts';

/** Delayed so that it does not slow down joining and the first render. */
const delayMs = 4_000;

export function registerServiceWorker(): void {
  setTimeout(() => {
    // Refused in private windows and if site data is blocked. The page then needs the server to
    // load, but otherwise works.
    serviceWorkers()
      ?.register('/sw.js')
      .catch(() => undefined);
  }, delayMs);
}
