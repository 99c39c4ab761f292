// Before a tab goes dormant, it hands over what could not be read without it.
import type { ObjectId } from '../../../lib/ids.ts';
import { unwrap } from '../../../lib/outcome.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract, objectsListedMax } from '../../../protocol/contracts/blocks.ts';
import { checkpointType } from '../../../protocol/checkpoints/checkpoint.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { storesForOthers } from '../../../protocol/contracts/membership.ts';
import { resourcesContract } from '../../../protocol/contracts/resources.ts';
import type { ScopedBus } from '../../../platform/service.ts';
import { heldLedgers } from './held-ledgers.ts';
import type { Targets } from './targets.ts';

const batchObjects = 64;

/**
 * Offers them to the members, and then to other groups. Returns how many objects nobody took.
 * @throws FaultError
 */
export async function handOverSoleCopies(bus: ScopedBus, targets: Targets): Promise<number> {
  let left = await listSoleCopies(bus);
  if (left.length === 0) return 0;
  /** Returns whether any were taken. A store that refuses one batch is offered no more. */
  const offer = async (copy: (batch: ObjectId[]) => Promise<boolean>) => {
    const before = left.length;
    while (left.length > 0 && (await mayUpload(bus)) && (await copy(left.slice(0, batchObjects))))
      left = left.slice(batchObjects);
    return left.length < before;
  };
  for (const { peer } of (await targets.members()).slice(1).filter(storesForOthers))
    await offer(async (batch) => (await targets.copyToPeer(peer, batch)).ok);
  for (const group of left.length > 0 ? await targets.storingGroups(0) : []) {
    if (!(await offer(async (batch) => (await targets.copyToAnyOf([group], batch)) === group)))
      continue;
    // Results can only be found through their ledgers.
    const options = { timeoutMs: slowTransferMsMax };
    for (const { id: job } of await heldLedgers(bus))
      await bus.ask(ledgerContract.syncWithGroup, { job, group }, options);
  }
  return left.length;
}

async function listSoleCopies(bus: ScopedBus): Promise<ObjectId[]> {
  const sole: ObjectId[] = [];
  let after: ObjectId | undefined;
  do {
    const request = { of: 'all' as const, max: objectsListedMax, ...(after && { after }) };
    const page = unwrap(await bus.ask(blocksContract.listObjects, request)).body;
    for (const { id, type, heldHereBytes, online, k } of page.objects) {
      // With fewer than k holders there is nothing to read, or only a cache of another group's data.
      if (heldHereBytes === 0 || online !== k || type.startsWith(checkpointType)) continue;
      const health = await bus.ask(blocksContract.getHealth, { id });
      if (health.ok && health.value.body.copies === 0) sole.push(id);
    }
    after = page.next ?? undefined;
  } while (after !== undefined && (await bus.scope.sleep(0)));
  return sole;
}

async function mayUpload(bus: ScopedBus): Promise<boolean> {
  const { limits, today, signals } = unwrap(await bus.ask(resourcesContract.getState, {})).body;
  return today.uploadMiB < limits.uploadMiBPerDay && (limits.onMetered || signals.metered !== true);
}
