// Registers the service worker that caches the site, so that it opens without the server. Nothing
// depends on it.
import { serviceWorkers } from '../storage/site-data.ts';

/**
 * Delayed so that it does not slow down joining and the first render. Most headless donors serve one
 * short program, and are deleted with their cache.
 */
const delayMs = { visible: 4_000, headless: 60_000 };

/**
 * Resolves with false if the browser refuses, as it does in some private windows and if site data
 * is blocked.
 */
export async function registerServiceWorker(page: keyof typeof delayMs): Promise<boolean> {
  await new Promise((resolve) => setTimeout(resolve, delayMs[page]));
  const container = serviceWorkers();
  if (container === undefined) return false;
  return container.register('/sw.js').then(
    () => true,
    () => false,
  );
}
