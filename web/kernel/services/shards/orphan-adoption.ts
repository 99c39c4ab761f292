// A run is orphaned when its donor changes groups, or its group loses the shard. The donor then asks
// the job's home to lease those items to its present group, where they are decided like any others.
import { unwrap } from '../../../lib/outcome.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import type { AnnouncedRun } from '../../../protocol/contracts/queue.ts';
import { schedulerContract } from '../../../protocol/contracts/scheduler.ts';
import { shardsContract } from '../../../protocol/contracts/shards.ts';
import { callHome } from './call-home.ts';
import { remoteTimeoutMs, type ShardsContext } from './shards-context.ts';

/** @throws FaultError */
export async function adoptOrphan(
  host: ShardsContext,
  { record, job, range, round }: AnnouncedRun,
): Promise<void> {
  const { context, view } = host;
  const local = unwrap(await context.ask(ledgerContract.listShards, { job })).body;
  const request = { job, groups: view.answersFor, range, round };
  const { shards, homes } = unwrap(
    await callHome(host, job, local.homes, (peer) =>
      context.ask(shardsContract.requestAdoption, request, {
        peer,
        timeoutMs: remoteTimeoutMs,
      }),
    ),
  ).body;
  if (shards.length === 0) unwrap(await context.ask(schedulerContract.stopOrphan, { record }));
  // Only the agent updates a shard that is open here, because it may have undelivered results.
  const fresh = shards.filter(({ lease }) =>
    local.shards.every(({ shard }) => shard.lease !== lease),
  );
  if (fresh.length > 0)
    unwrap(await context.ask(ledgerContract.updateShards, { job, homes, shards: fresh }));
}
