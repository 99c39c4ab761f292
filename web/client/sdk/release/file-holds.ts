// Keeps the stored files that a job uses for as long as the job (rule 12).
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import type { ObjectId } from '../../../lib/ids.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import { sharedFilesOf } from '../../../protocol/jobs/job-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { batchesOf } from '../inputs/stored-inputs.ts';
import { findObjectManifest, updateRetentionRecord } from './retention-records.ts';

const concurrentHoldsMax = 8;

/** @throws LullError */
export const holdFile = (bus: Bus, file: ObjectId, nonce: string, expires: number): Promise<void> =>
  updateRetentionRecord(bus, { subject: file, usedBy: nonce, expires });

/** An object that is offline may be a file, so it is held too. @throws LullError */
export async function renewHolds(bus: Bus, job: JobSummary, expires: number): Promise<void> {
  await forEachConcurrently(
    [...(await possibleFilesOf(bus, job))],
    concurrentHoldsMax,
    async (id) => {
      if ((await findObjectManifest(bus, id))?.job === undefined)
        await holdFile(bus, id, job.manifest.nonce, expires);
    },
  );
}

/** The job's code, shared files, and inputs other than lists. @throws LullError */
export async function possibleFilesOf(bus: Bus, job: JobSummary): Promise<Set<ObjectId>> {
  const { manifest, items } = job;
  const batches = await batchesOf(bus, job.id, manifest, [0, items]);
  return new Set([
    manifest.code,
    manifest.reduce ?? manifest.code,
    ...sharedFilesOf(manifest).map(({ object }) => object),
    ...batches.flatMap(({ input }) =>
      input.kind === 'lines' || input.kind === 'chunks' ? [input.object] : [],
    ),
  ]);
}
