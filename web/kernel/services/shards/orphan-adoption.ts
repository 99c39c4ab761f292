// A run is orphaned when its donor changes groups, or its group loses the shard. The donor then asks
// the job's home to lease those items to its present group, where they are decided like any others.
import { unwrap } from '../../lib/outcome.ts';
import { ledgerClient } from '../../clients/ledger.ts';
import type { AnnouncedRun } from '../../protocol/contracts/queue.ts';
import { schedulerClient } from '../../clients/scheduler.ts';
import { shardsClient } from '../../clients/shards.ts';
import { callHome } from './call-home.ts';
import { remoteTimeoutMs, type ShardsContext } from './shards-context.ts';

/** @throws FaultError */
export async function adoptOrphan(
  host: ShardsContext,
  { record, job, range, round }: AnnouncedRun,
): Promise<void> {
  const { context, view } = host;
  const local = unwrap(await ledgerClient.listShards(context, { job })).body;
  const request = { job, groups: view.answersFor, range, round };
  const { shards, homes } = unwrap(
    await callHome(host, job, local.homes, (peer) =>
      shardsClient.requestAdoption(context, request, {
        peer,
        timeoutMs: remoteTimeoutMs,
      }),
    ),
  ).body;
  if (shards.length === 0) unwrap(await schedulerClient.stopOrphan(context, { record }));
  // Only the agent updates a shard that is open here, because it may have undelivered results.
  const fresh = shards.filter(({ lease }) =>
    local.shards.every(({ shard }) => shard.lease !== lease),
  );
  if (fresh.length > 0)
    unwrap(await ledgerClient.updateShards(context, { job, homes, shards: fresh }));
}
