// A store for an embedded site, so that a later process finds its jobs.
import { join } from 'node:path';
import { LullError, messageOf } from '../sdk/errors.ts';
import { deferred } from '../sdk/lib/deferred.ts';
import type { OpenedSite } from './open-site.ts';
import { runStoreProcess } from './store/store-process.ts';

const unlimitedMiB = 2 ** 30;

/** Resolves once it has joined, with the function that stops it. @throws LullError */
export async function startEmbeddedStore(
  folder: string,
  { address, site }: OpenedSite,
  onNotice: (message: string) => void,
): Promise<() => Promise<void>> {
  const [stop, joined] = [new AbortController(), deferred<void>()];
  const task = {
    kind: 'serve',
    folder: join(folder, 'store'),
    address: { ...address, proxy: undefined },
    site,
    quotaMiB: unlimitedMiB,
  } as const;
  const running = runStoreProcess(task, stop.signal, (event) => {
    if (event.kind === 'joined') joined.resolve();
    if (event.kind === 'warning') onNotice(event.message);
  }).catch((error: unknown) => {
    throw new LullError('storage', `Jobs cannot be kept in ${folder}: ${messageOf(error)}`);
  });
  await Promise.race([joined.promise, running]);
  const stopped = running.catch((error: unknown) => onNotice(messageOf(error)));
  return () => {
    stop.abort();
    return stopped;
  };
}
