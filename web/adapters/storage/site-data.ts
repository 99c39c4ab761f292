// Guarded access to the browser's storage and cross-tab APIs, which the user, a policy or a private
// window may block. Some browsers then throw when the global is read, others only when it is used.
// All code goes through this file (web/dev/tidy.test.ts checks this).

/** Undefined if the browser does not have it, or forbids it. */
function ifAllowed<T>(take: () => T | undefined): T | undefined {
  try {
    return take();
  } catch {
    return undefined;
  }
}

/** Shared by all tabs of the profile. Writing throws if the quota is exceeded. */
export const localStorageIfAllowed = (): Storage | undefined =>
  ifAllowed(() => globalThis.localStorage);
/** Private to this tab, and survives a reload. Writing throws if the quota is exceeded. */
export const sessionStorageIfAllowed = (): Storage | undefined =>
  ifAllowed(() => globalThis.sessionStorage);
export const databases = (): IDBFactory | undefined => ifAllowed(() => globalThis.indexedDB);
export const cacheStorage = (): CacheStorage | undefined => ifAllowed(() => globalThis.caches);
/** Asking for a lock may still be refused. */
export const tabLocks = (): LockManager | undefined => ifAllowed(() => navigator.locks);
/** To the other tabs of the profile. */
export const tabChannel = (name: string): BroadcastChannel | undefined =>
  ifAllowed(() => new BroadcastChannel(name));
export const serviceWorkers = (): ServiceWorkerContainer | undefined =>
  ifAllowed(() => navigator.serviceWorker);

/**
 * Whether site data is blocked altogether. Chromium reports this clearly for localStorage, but only
 * as an unknown error for IndexedDB.
 */
export function isSiteDataBlocked(): boolean {
  try {
    return globalThis.localStorage === null;
  } catch {
    return true;
  }
}
