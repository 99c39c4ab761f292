// Registers the service worker that caches the site, so that it opens without the server. Nothing
// depends on it.
import { serviceWorkers } from '../storage/site-data.ts';

/** Delayed so that it does not slow down joining and the first render. */
const delayMs = 4_000;

/**
 * Resolves with false if the browser refuses, as it does in some private windows and if site data
 * is blocked.
 */
export async function registerServiceWorker(): Promise<boolean> {
  await new Promise((resolve) => setTimeout(resolve, delayMs));
  const container = serviceWorkers();
  if (container === undefined) return false;
  return container.register('/sw.js').then(
    () => true,
    () => false,
  );
}
