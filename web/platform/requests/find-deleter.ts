import { blocksContract } from '../../protocol/contracts/blocks.ts';
import type { IdentityId, ObjectId } from '../../lib/ids.ts';
import type { Bus } from '../service.ts';

/** Who has deleted the file, if anybody has. Without its manifest, the `owner` is unknown. */
export async function findDeleter(
  bus: Bus,
  id: ObjectId,
  owner?: IdentityId,
): Promise<IdentityId | undefined> {
  const reply = await bus.ask(blocksContract.findRetentionRecords, { id });
  return (reply.ok ? reply.value.body.releases : [])
    .filter(({ subject, state }) => subject === id && state === 'deleted')
    .find((record) => owner === undefined || record.owner === owner)?.owner;
}
