// Has the store nodes keep a job or a file, and tells whether one of them has it on disk.
import type { JobId, ObjectId, PeerId } from '../kernel/lib/ids.ts';
import { atMost } from '../kernel/lib/at-most.ts';
import type { Clock } from '../kernel/platform.ts';
import { ledgerContract } from '../kernel/protocol/contracts/ledger.ts';
import type { Bus } from '../kernel/service.ts';
import { findStoreNodes } from '../kernel/store-nodes.ts';
import { copyToPeer } from './remote-copies.ts';

/** Anybody can claim to be a store node, so an upload waits only as long as an honest one would need. */
const waitMsMin = 10_000;
const bytesPerMsMin = 500;

/** Resolves with the first success. The other attempts go on. */
const anySucceeds = (attempts: readonly Promise<boolean>[]): Promise<boolean> =>
  Promise.any(attempts.map(async (attempt) => (await attempt) || Promise.reject(new Error('refused')))).catch(() => false);

const copy = async (bus: Bus, peer: PeerId, objects: readonly ObjectId[]) => (await copyToPeer(bus, peer, objects)).ok;

export async function copyJobToStores(bus: Bus, job: JobId, objects: readonly ObjectId[]): Promise<boolean> {
  const attempts = (await findStoreNodes(bus)).map(async (store) => {
    const synced = await bus.ask(ledgerContract, 'replicas', 'create', { job, ...store });
    return synced.ok && copy(bus, store.peer, objects);
  });
  return anySucceeds(attempts);
}

export async function copyFileToStores(bus: Bus, clock: Clock, object: ObjectId, size: number): Promise<boolean> {
  const attempts = (await findStoreNodes(bus)).map(({ peer }) => copy(bus, peer, [object]));
  let isCopied = false;
  const copying = anySucceeds(attempts).then((succeeded) => void (isCopied = succeeded));
  await atMost(clock, waitMsMin + size / bytesPerMsMin, copying);
  return isCopied;
}
