// A browser stores data by origin. When a site has a new address, this moves a donor's IndexedDB
// databases, with its identity and results, to the new origin.
import { readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { BrowserContext } from 'playwright-core';

const originFile = 'lull-origin';
const blankPath = '/lull-move-origin';

/** The old data is deleted last, so an interrupted move is repeated at the next start. */
export async function moveToOrigin(
  context: BrowserContext,
  folder: string,
  origin: string,
): Promise<void> {
  const file = join(folder, originFile);
  const record = async (holder: string) => {
    await writeFile(`${file}.new`, holder, { flush: true });
    await rename(`${file}.new`, file);
    return holder;
  };
  const previous = await readFile(file, 'utf8').catch(async () =>
    record((await unrecordedOrigin(folder)) ?? origin),
  );
  if (previous === origin) return;

  const source = await context.newPage();
  const devtools = await context.newCDPSession(source);
  const clear = (of: string, storageTypes: string) =>
    devtools.send('Storage.clearDataForOrigin', { origin: of, storageTypes });
  // No request may reach the old address, which someone else may have now. A service worker would
  // bypass the route.
  await Promise.all([previous, origin].map((each) => clear(each, 'service_workers')));
  await context.route('**', (route) => route.fulfill({ contentType: 'text/html', body: '' }));
  await source.goto(previous + blankPath);
  const [target, popup] = await Promise.all([
    source.waitForEvent('popup'),
    source.evaluateHandle((url) => ({ window: open(url)! }), origin + blankPath),
  ]);
  await target.waitForURL(origin + blankPath);
  await target.evaluate(receiveDatabases);
  await popup.evaluate(sendDatabases, origin);
  await record(origin);
  await clear(previous, 'all');
  await Promise.all([source.close(), target.close()]);
  await context.unroute('**');
}

/** Earlier releases recorded no origin, but Chromium names its folders after it. */
async function unrecordedOrigin(folder: string): Promise<string | undefined> {
  const names = await readdir(join(folder, 'Default', 'IndexedDB')).catch(() => []);
  const [, scheme, host, port] = /^(https?)_([a-z\d.-]+)_(\d+)\b/m.exec(names.join('\n')) ?? [];
  return scheme && `${scheme}://${host}${port === '0' ? '' : `:${port}`}`;
}

/** Lull's tables have neither key paths nor indexes. */
interface Batch {
  readonly name: string;
  readonly version: number;
  readonly tables: readonly string[];
  readonly table: string;
  readonly keys: readonly IDBValidKey[];
  readonly values: readonly unknown[];
}

/** Runs in the page of the old origin. */
async function sendDatabases(target: { window: Window }, origin: string): Promise<void> {
  const batchRows = 64;
  // oxlint-disable-next-line consistent-function-scoping -- only this function's text reaches the page
  const resultOf = <T>(request: IDBRequest<T>) =>
    new Promise<T>((resolve, reject) => {
      request.addEventListener('success', () => resolve(request.result));
      request.addEventListener('error', () => reject(request.error!));
    });
  const send = (batch: Batch) =>
    new Promise<void>((resolve, reject) => {
      const onReply = ({ data }: MessageEvent<string | null>) =>
        data === null ? resolve() : reject(new Error(`Its data could not be moved: ${data}`));
      addEventListener('message', onReply, { once: true });
      target.window.postMessage(batch, origin);
    });
  for (const listed of await indexedDB.databases()) {
    const database = await resultOf(indexedDB.open(listed.name!));
    const { name, version } = database;
    const tables = Array.from(database.objectStoreNames);
    for (const table of tables)
      for (let rest: IDBKeyRange | null = null; ;) {
        const store = database.transaction(table).objectStore(table);
        const [keys, values]: [IDBValidKey[], unknown[]] = await Promise.all([
          resultOf(store.getAllKeys(rest, batchRows)),
          resultOf(store.getAll(rest, batchRows)),
        ]);
        if (keys.length === 0) break;
        await send({ name, version, tables, table, keys, values });
        rest = IDBKeyRange.lowerBound(keys.at(-1), true);
      }
    database.close();
  }
}

/** Runs in the page of the new origin. Replies to each batch with null, or with an error. */
function receiveDatabases(): void {
  const source = opener as Window;
  const reply = (error: string | null) => source.postMessage(error, '*');
  addEventListener('error', ({ message }) => reply(message));
  addEventListener('messageerror', () => reply('a value cannot be copied'));
  addEventListener('message', ({ data }: MessageEvent<Batch>) => {
    const opening = indexedDB.open(data.name, data.version);
    opening.addEventListener('error', () => reply(String(opening.error)));
    opening.addEventListener('upgradeneeded', () => {
      for (const table of data.tables) opening.result.createObjectStore(table);
    });
    opening.addEventListener('success', () => {
      const writing = opening.result.transaction(data.table, 'readwrite', { durability: 'strict' });
      data.keys.forEach((key, row) => writing.objectStore(data.table).put(data.values[row], key));
      writing.addEventListener('complete', () => reply(null));
      writing.addEventListener('abort', () => reply(String(writing.error)));
      opening.result.close();
    });
  });
}
