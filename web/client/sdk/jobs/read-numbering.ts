import { originalRange, readIndices } from '../../../protocol/formats/rerun-indices.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { Range } from '../../../protocol/schemas.ts';
import type { Bus } from '../../../platform/service.ts';
import { fetchSegment } from '../storage/put-get-objects.ts';

/** Maps a range in a job's events to its items as users count them, which differs for a rerun. */
export async function readNumbering(
  bus: Bus,
  { manifest: { rerun }, items }: JobSummary,
): Promise<(range: Range) => Range> {
  if (rerun === undefined) return (range) => range;
  const indices = await readIndices((index) => fetchSegment(bus, rerun.indices, index), [0, items]);
  return (range) => originalRange(indices, range);
}
