// Speculative execution. A slow donor renews its leases like any other, so a job's last parts would
// wait for it. When others are idle, the steward queues those items a second time, and the first
// result counts (rule 7).
import type { PeerId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Member } from '../../../protocol/contracts/membership.ts';
import type { RecordView } from '../../../protocol/contracts/queue.ts';
import { usageContract } from '../../../protocol/contracts/usage.ts';
import { hasCheckpoints, isVoted } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../service.ts';

/**
 * A new part is exempt for this long, so that copies which the slow donor claims itself do not pile
 * up.
 */
const graceMs = 1_000;

/** The records that still count as queued. `defaulters` have let a part become overdue. */
export async function withoutStragglers(
  bus: Bus,
  { id, manifest }: JobSummary,
  members: readonly Member[],
  records: readonly RecordView[],
  ageMsOf: (record: RecordView) => number,
  defaulters: ReadonlySet<PeerId>,
): Promise<readonly RecordView[]> {
  // Items with a state are migrated instead of restarted, and in checked jobs it matters who
  // computes them.
  if (
    hasCheckpoints(manifest) ||
    isVoted(manifest) ||
    records.some(({ state }) => state === 'waiting')
  )
    return records;
  const idle = members.filter(
    ({ status, offer }) =>
      status === 'alive' && offer !== null && offer.sandbox.claimed < offer.sandbox.workersAllowed,
  );
  if (idle.length === 0 || records.every((record) => ageMsOf(record) < graceMs)) return records;
  const reply = await bus.ask(usageContract, 'suspects', 'query', { job: id });
  const isSlow = ({ peer, identity }: Member) =>
    defaulters.has(peer) || (reply.ok && reply.value.body.slow.includes(identity));
  if (idle.every(isSlow)) return records;
  const slow = members.filter(isSlow);
  return records.filter(
    (record) => ageMsOf(record) < graceMs || !slow.some(({ peer }) => peer === record.owner),
  );
}
