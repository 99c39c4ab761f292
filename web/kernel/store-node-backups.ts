// Backs up a job or an object on the store nodes, and reports whether one of them has it on disk.
import type { JobId, ObjectId, PeerId } from './lib/ids.ts';
import { waitAtMost } from './lib/async/wait-at-most.ts';
import { success, type Fault, type Outcome } from './lib/outcome.ts';
import { slowTransferMsMax } from './limits.ts';
import type { Clock } from './platform.ts';
import { blocksContract, objectsPerBackupMax } from './protocol/contracts/blocks.ts';
import { ledgerContract } from './protocol/contracts/ledger.ts';
import type { Bus } from './service.ts';
import { findStoreNodes } from './find-store-nodes.ts';

/**
 * Any peer can claim to be a store node, so an upload waits only as long as an honest one would
 * need.
 */
const waitMsMin = 10_000;
const bytesPerMsMin = 500;

/** Resolves with the first success. The other attempts continue. */
const anySucceeds = (attempts: readonly Promise<boolean>[]): Promise<boolean> =>
  Promise.any(
    attempts.map(async (attempt) => (await attempt) || Promise.reject(new Error('refused'))),
  ).catch(() => false);

/** Succeeds once `peer`, or a member of its group, has all of the objects on disk. */
export async function copyToPeer(
  bus: Bus,
  peer: PeerId,
  objects: readonly ObjectId[],
): Promise<Outcome<void>> {
  for (let at = 0; at < objects.length; at += objectsPerBackupMax) {
    const request = {
      ids: objects.slice(at, at + objectsPerBackupMax),
      groups: [bus.self.group()],
    };
    const reply = await bus.ask(blocksContract, 'backups', 'create', request, {
      peer,
      timeoutMs: slowTransferMsMax,
    });
    if (!reply.ok) return reply;
  }
  return success(undefined);
}

const copy = async (bus: Bus, peer: PeerId, objects: readonly ObjectId[]) =>
  (await copyToPeer(bus, peer, objects)).ok;

export async function copyJobToStores(
  bus: Bus,
  job: JobId,
  objects: readonly ObjectId[],
): Promise<boolean> {
  const attempts = (await findStoreNodes(bus)).map(async (store) => {
    const synced = await bus.ask(ledgerContract, 'replicas', 'create', { job, ...store });
    return synced.ok && copy(bus, store.peer, objects);
  });
  return anySucceeds(attempts);
}

/** Returns 'full' if no store node took the object and at least one was out of space. */
export async function copyObjectToStores(
  bus: Bus,
  clock: Clock,
  object: ObjectId,
  size: number,
): Promise<'copied' | 'full' | 'none'> {
  let status: 'copied' | 'full' | 'none' = 'none';
  const attempts = (await findStoreNodes(bus)).map(async ({ peer }) => {
    const reply = await copyToPeer(bus, peer, [object]);
    if (reply.ok) status = 'copied';
    else if (status === 'none' && isOutOfSpace(reply.fault)) status = 'full';
    return reply.ok;
  });
  await waitAtMost(
    clock,
    waitMsMin + size / bytesPerMsMin,
    anySucceeds(attempts).then(() => undefined),
  );
  return status;
}

export const isOutOfSpace = ({ code }: Fault): boolean =>
  code === 'storage' || code === 'overloaded';
