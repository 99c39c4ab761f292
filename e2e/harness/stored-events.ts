import type { Page } from '@playwright/test';

/** How many ledger events and snapshots the page's IndexedDB holds. */
export const storedEvents = (page: Page): Promise<number> =>
  page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    let count = 0;
    for (const { name } of await indexedDB.databases()) {
      const database = await result(indexedDB.open(name!));
      if (database.objectStoreNames.contains('events'))
        count += await result(database.transaction('events').objectStore('events').count());
      database.close();
    }
    return count;
  });
