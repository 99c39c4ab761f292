// Implements lull.storage().
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import type { StorageUse } from '../../api/types.ts';

export async function storageUseOf(bus: Bus, ownJobs: readonly JobSummary[]): Promise<StorageUse> {
  const request = { groups: [...new Set(ownJobs.map(({ home }) => home))] };
  const { jobs, files } = valueOf(
    await bus.ask(blocksContract.takeInventory, request, { timeoutMs: slowTransferMsMax }),
    'The stores could not be queried',
  ).body;
  const byKey = new Map(jobs.map(({ key, bytes }) => [key, bytes]));
  return {
    bytes: [...jobs, ...files].reduce((sum, { bytes }) => sum + bytes, 0),
    jobs: Object.fromEntries(
      ownJobs.map(({ id, manifest: { nonce, expires } }) => [
        id,
        (byKey.get(nonce) ?? 0) + (byKey.get(String(expires)) ?? 0),
      ]),
    ),
    files: files.map(({ id, expires, bytes, ...file }) => ({
      ref: { object: id, ...file },
      expiresAt: expires,
      bytes,
    })),
  };
}
