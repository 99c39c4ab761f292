import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { durabilityContract } from '../../../protocol/contracts/durability.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import type { Bus } from '../../../platform/service.ts';

/** Offers a file to other stores. False once one has it, or the file is deleted or has expired. */
export async function isSoleCopy(bus: Bus, id: ObjectId): Promise<boolean> {
  const options = { timeoutMs: slowTransferMsMax };
  const found = await bus.ask(blocksContract.getManifest, { id }, options);
  if (!found.ok) return found.fault.code !== 'not-found';
  const { size } = found.value.body.manifest;
  const status = await bus.ask(
    durabilityContract.ensureCopies,
    { kind: 'file', id, size },
    options,
  );
  return !status.ok || status.value.body.level === 'local';
}
