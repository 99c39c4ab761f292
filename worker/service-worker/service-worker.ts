// Caches the site itself, so that it opens without the server and shows what this browser stores.
// It does not handle data, jobs or their code, nor any large download: browsers limit how long an
// event may take. The page caches engines itself (web/adapters/sandbox/engine-cache.ts).
import { files, version } from 'virtual:site-files';

const scope = globalThis as unknown as ServiceWorkerGlobalScope;
const cacheName = `lull-site-${version}`;
/** The page, and what it requests before it can draw. These names contain no hash. */
const shell = ['/', '/config.json', '/boot.xml', '/icons/lull.svg', '/manifest.webmanifest'];
/** The page in which untrusted code runs. It is cached with the headers that make it a sandbox. */
const sandbox = '/sandbox.html';
/** If the server has not responded after this long, the cached page opens and joins when it can. */
const navigateMsMax = 4_000;

scope.addEventListener('install', (event) => {
  // Cache one complete version, because a page must find every asset that it requests later.
  event.waitUntil(
    caches.open(cacheName).then((cache) => cache.addAll([...shell, sandbox, ...files])),
  );
});

scope.addEventListener('activate', (event) => {
  const old = caches
    .keys()
    .then((names) => names.filter((name) => name.startsWith('lull-site-') && name !== cacheName));
  event.waitUntil(old.then((names) => Promise.all(names.map((name) => caches.delete(name)))));
  // Lets pages that were opened before this service worker use the cache too.
  event.waitUntil(scope.clients.claim());
});

scope.addEventListener('fetch', (event) => {
  const { request } = event;
  const url = new URL(request.url);
  if (
    request.method !== 'GET' ||
    url.origin !== scope.location.origin ||
    request.headers.has('range')
  )
    return;
  const path = url.pathname;
  // The sandbox page is requested here only if the server did not send it
  // (web/adapters/sandbox/worker-sandbox.ts).
  if (files.includes(path) || path === sandbox)
    event.respondWith(fromCache(request).then((found) => found ?? fetch(request)));
  // All pages of the site are the same file. What other sites may open or frame is not cached.
  else if (request.mode === 'navigate' && !path.includes('.') && path !== '/embed')
    event.respondWith(page(request));
  else if (shell.includes(path) && path !== '/') event.respondWith(networkFirst(request, request));
});

// For notifications that a page could not show itself (web/dashboard/shell/show-notification.ts).
scope.addEventListener('notificationclick', (event) => {
  event.notification.close();
  const { path } = event.notification.data as { readonly path: string };
  event.waitUntil(
    scope.clients.matchAll({ type: 'window' }).then(async (all) => {
      // Skip pages that another site holds in a frame.
      const open = all.find(({ frameType }) => frameType === 'top-level');
      if (open === undefined) return void (await scope.clients.openWindow(path));
      // Navigating to another address would reload the page and end what runs in it.
      open.postMessage({ go: path });
      await open.focus();
    }),
  );
});

const fromCache = async (request: Request | string): Promise<Response | undefined> =>
  (await caches.open(cacheName)).match(request);

async function page(request: Request): Promise<Response> {
  const away = new AbortController();
  const timer = setTimeout(() => away.abort(), navigateMsMax);
  return networkFirst(request, '/', away.signal).finally(() => clearTimeout(timer));
}

/**
 * Asks the server, which may have a newer version, and falls back on the cache. A proxy or a tunnel
 * that has lost the server responds with 5xx or 404.
 */
async function networkFirst(
  request: Request,
  cachedAs: Request | string,
  signal: AbortSignal | null = null,
): Promise<Response> {
  const response = await fetch(request, { signal }).catch(() => Response.error());
  const isFromSite = response.type !== 'error' && response.status < 500 && response.status !== 404;
  return isFromSite ? response : ((await fromCache(cachedAs)) ?? response);
}
