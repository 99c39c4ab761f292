// Copies everything that a site has stored in a browser profile, into a value and back.
import type { BrowserContext, Page } from 'playwright';

interface Database {
  readonly name: string;
  readonly version: number;
  readonly tables: Readonly<Record<string, readonly (readonly [key: string, value: unknown])[]>>;
}

export interface BrowserDump {
  readonly databases: readonly Database[];
  readonly localStorage: Readonly<Record<string, string>>;
}

/** Runs `use` in a page of the site's origin that starts no kernel. */
async function inBlankPage<T>(
  context: BrowserContext,
  site: string,
  use: (page: Page) => Promise<T>,
): Promise<T> {
  const page = await context.newPage();
  // tsx, which runs the recorder, wraps named functions in this helper.
  await page.addInitScript('globalThis.__name = (value) => value');
  await page.goto(`${site}/health`);
  try {
    return await use(page);
  } finally {
    await page.close();
  }
}

/** The identity's key cannot be exported. It is left out, and `restoreBrowser` derives it from its seed. */
export const dumpBrowser = (context: BrowserContext, site: string): Promise<BrowserDump> =>
  inBlankPage(context, site, (page) =>
    page.evaluate(async () => {
      const result = <T>(request: IDBRequest<T>) =>
        new Promise<T>((resolve, reject) => {
          request.onsuccess = () => resolve(request.result);
          request.onerror = () => reject(request.error!);
        });
      const databases: Database[] = [];
      for (const { name } of await indexedDB.databases()) {
        const database = await result(indexedDB.open(name!));
        const tables: Record<string, [string, unknown][]> = {};
        for (const table of database.objectStoreNames) {
          const store = database.transaction(table).objectStore(table);
          const [keys, values] = await Promise.all([
            result(store.getAllKeys()),
            result(store.getAll()),
          ]);
          if (table === 'keys')
            for (const value of values) Reflect.deleteProperty(value, 'working');
          tables[table] = keys.map((key, at) => [key as string, values[at]]);
        }
        databases.push({ name: name!, version: database.version, tables });
        database.close();
      }
      return { databases, localStorage: Object.fromEntries(Object.entries<string>(localStorage)) };
    }),
  );

export const restoreBrowser = (
  context: BrowserContext,
  site: string,
  dump: BrowserDump,
): Promise<void> =>
  inBlankPage(context, site, (page) =>
    page.evaluate(async ({ databases, localStorage: entries }) => {
      Object.assign(localStorage, entries);
      // RFC 8410: what comes before the seed in a PKCS #8 private key.
      const pkcs8Head = [48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 112, 4, 34, 4, 32];
      for (const { name, version, tables } of databases) {
        for (const [, current] of (tables['keys'] ?? []) as [string, { identity: string }][]) {
          const seed = new Map(tables['seeds']).get(current.identity) as Uint8Array;
          const key = new Uint8Array([...pkcs8Head, ...seed]);
          const working = await crypto.subtle.importKey('pkcs8', key, 'Ed25519', false, ['sign']);
          Object.assign(current, { working });
        }
        await new Promise<void>((resolve, reject) => {
          const request = indexedDB.open(name, version);
          request.onupgradeneeded = () => {
            for (const [table, rows] of Object.entries(tables)) {
              const store = request.result.createObjectStore(table);
              for (const [key, value] of rows) store.put(value, key);
            }
          };
          request.onsuccess = () => resolve(request.result.close());
          request.onerror = () => reject(request.error!);
        });
      }
    }, dump),
  );
