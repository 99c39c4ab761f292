// Deletes what the ledger no longer needs. A failure only wastes space, so it is just a warning.
import type { Platform, WriteOp } from '../../../../platform/ports.ts';

export async function deleteObsolete(platform: Platform, ops: readonly WriteOp[]): Promise<void> {
  const written = await platform.storage.write(ops);
  if (!written.ok)
    platform.report('warning', 'Obsolete ledger events could not be deleted.', written.fault);
}
