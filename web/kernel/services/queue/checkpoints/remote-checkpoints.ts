// Fetches the checkpoints that items have left in the groups that computed them before (rules 13
// and 16).
import { GroupCaller } from '../../../../platform/requests/group-caller.ts';
import type { JobId } from '../../../../lib/ids.ts';
import { objectsOf, type Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';
import { blocksContract } from '../../../../protocol/contracts/blocks.ts';
import { ledgerContract } from '../../../../protocol/contracts/ledger.ts';
import { queueContract } from '../../../../protocol/contracts/queue.ts';
import type { Range } from '../../../../protocol/schemas.ts';
import type { Bus } from '../../../../platform/service.ts';

/** Long enough for a dial. */
const timeoutMs = 10_000;

/** Their signatures are not checked yet. */
export async function fetchRemoteCheckpoints(
  bus: Bus,
  job: JobId,
  [first, end]: Range,
): Promise<Checkpoint[]> {
  const holders = await bus.ask(ledgerContract.listPreviousGroups, {
    job,
    ranges: [[first, end]],
  });
  const groups = holders.ok
    ? holders.value.body.groups.filter((group) => group !== bus.self.group())
    : [];
  const requests = groups.map(async (group) => {
    const reply = await new GroupCaller(bus).call(group, (peer) =>
      bus.ask(queueContract.listCheckpoints, { job, range: [first, end] }, { peer, timeoutMs }),
    );
    return reply.ok ? reply.value.body.checkpoints : [];
  });
  const checkpoints = (await Promise.all(requests)).flat();
  for (const checkpoint of checkpoints)
    await bus.ask(blocksContract.hintLocations, {
      ids: [...objectsOf(checkpoint)],
      groups,
    });
  return checkpoints;
}
