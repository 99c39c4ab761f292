// Lets a submitter have items computed again (rule 6).
import { hull, intersect } from '../../../lib/collections/range-list.ts';
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import { groupsContract } from '../../../protocol/contracts/groups.ts';
import { ledgerContract, type JobSummary } from '../../../protocol/contracts/ledger.ts';
import { membershipContract } from '../../../protocol/contracts/membership.ts';
import { sharedFilesOf } from '../../../protocol/jobs/job-manifest.ts';
import { failedRangesMax } from '../../../protocol/jobs/ledger-event.ts';
import type { Bus } from '../../../platform/service.ts';
import { retainJob } from '../release/retention-records.ts';
import { writeSetting } from '../lib/write-setting.ts';

/** Resolves to whether it was recorded. Ranges beyond the limit of one event are left for later. */
export async function openRound(
  bus: Bus,
  job: JobSummary,
  ranges: readonly [number, number][],
): Promise<boolean> {
  await retainJob(bus, job);
  const round = { round: 1, ranges: ranges.slice(0, failedRangesMax) };
  return (await writeSetting(bus, job.id, { round })).ok;
}

/** Whether another tab in this group or a neighbouring one could compute now. */
export async function hasDonors(bus: Bus, excluded: readonly IdentityId[] = []): Promise<boolean> {
  const [group, around] = await Promise.all([
    bus.ask(membershipContract.getView, {}),
    bus.ask(groupsContract.getView, {}),
  ]);
  if (!group.ok || !around.ok || group.value.body.signaling !== 'up') return false;
  return (
    group.value.body.members.some(
      ({ peer, identity, offer }) =>
        peer !== bus.self.peer &&
        !excluded.includes(identity) &&
        (offer?.sandbox.workersAllowed ?? 0) > 0,
    ) || around.value.body.neighbours.some(({ up, states }) => up && states.includes('idle'))
  );
}

/** Whether the code, the shared files and the input of these items are within reach. */
export async function hasInputs(
  bus: Bus,
  { id: job, manifest }: JobSummary,
  ranges: readonly [number, number][],
): Promise<boolean> {
  const [from, end] = hull(ranges);
  const reply = await bus.ask(ledgerContract.listBatches, { job, from, end });
  if (!reply.ok) return false;
  // The batches in between may have been released.
  const inputs = reply.value.body.batches
    .filter(({ first, input }) => intersect(ranges, [[first, first + input.items]]).length > 0)
    .map(({ input }) => input);
  const indices = manifest.rerun ? [{ object: manifest.rerun.indices }] : [];
  for (const source of [
    { object: manifest.code },
    ...indices,
    ...sharedFilesOf(manifest),
    ...inputs,
  ])
    if ('object' in source && !(await isReadable(bus, source.object))) return false;
  return true;
}

/** All segments of an object have the same holders, so the first stands for the others. */
async function isReadable(bus: Bus, object: ObjectId): Promise<boolean> {
  const options = { timeoutMs: slowTransferMsMax };
  const found = await bus.ask(blocksContract.getManifest, { id: object }, options);
  if (!found.ok || found.value.body.manifest.size === 0) return found.ok;
  const request = { object, segment: 0, pin: true, borrowed: true };
  return (await bus.ask(blocksContract.readSegment, request, options)).ok;
}
