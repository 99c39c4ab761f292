// The ledger of one shard: the events of a few items of a job, with a clock and limits of its own.
import { sha256 } from '@noble/hashes/sha2.js';
import { hexOf } from '../../../../lib/bytes/bytes.ts';
import { jobId, type EventId, type JobId } from '../../../../lib/ids.ts';
import { hull } from '../../../../lib/collections/range-list.ts';
import { encodeWire } from '../../../../lib/encoding/wire-codec.ts';
import type { ShardScope } from '../../../../protocol/jobs/shard.ts';
import { JobLog } from '../storage/job-log.ts';
import type { VerifiedJob } from '../events/signatures.ts';

/**
 * A shard's events are signed under this id. It covers the job, so that they cannot be replayed in
 * another.
 */
export const shardId = (job: JobId, lease: EventId): JobId =>
  jobId(hexOf(sha256(encodeWire(['lull shard v1', job, lease]))));

export function createShardLog(
  { id, manifest, signed }: VerifiedJob,
  { lease, batch, round, ranges }: ShardScope,
): JobLog {
  const [first, end] = hull(ranges);
  const inputBatch = {
    batch: batch ?? null,
    first,
    input: { kind: 'range' as const, items: end - first, offset: 0 },
  };
  // A delivery is final, so a liar's unconfirmed results could not be withdrawn later. Inside a
  // shard two donors must always agree.
  const strict = manifest.redundancy === 'adaptive' ? { ...manifest, redundancy: 2 } : manifest;
  return new JobLog({ id: shardId(id, lease), manifest: strict, signed }, 0, {
    job: id,
    batch: inputBatch,
    round,
  });
}
