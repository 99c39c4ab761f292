// Reads and changes the retention record of a job (rule 12).
import { slowTransferMsMax } from '../../../protocol/limits.ts';
import type { RequestOf } from '../../../protocol/contract.ts';
import { blocksContract } from '../../../protocol/contracts/blocks.ts';
import type { JobSummary } from '../../../protocol/contracts/ledger.ts';
import type { RetentionRecord } from '../../../protocol/objects/retention-record.ts';
import type { Bus } from '../../../platform/service.ts';
import { valueOf } from '../errors.ts';
import type { IdentityId, JobId, ObjectId } from '../../../lib/ids.ts';
import type { ObjectManifest } from '../../../protocol/objects/object-manifest.ts';

type Update = RequestOf<typeof blocksContract.updateRetentionRecord>;
export type RetentionChange = Pick<
  Update,
  'state' | 'received' | 'evictableAt' | 'attached' | 'extendedTo'
>;

/** @throws LullError */
export async function updateRetentionRecord(bus: Bus, update: Update): Promise<void> {
  valueOf(
    await bus.ask(blocksContract.updateRetentionRecord, update, { timeoutMs: slowTransferMsMax }),
    'The change could not be recorded',
  );
}

/** @throws LullError */
export const releaseJob = (
  bus: Bus,
  { id, manifest }: JobSummary,
  change: RetentionChange,
): Promise<void> =>
  updateRetentionRecord(bus, {
    subject: manifest.nonce,
    job: id,
    expires: manifest.expires,
    softExpiry: manifest.softExpiry,
    ...change,
  });

/** Precedes a new round, whose results nobody has received. @throws LullError */
export async function retainJob(bus: Bus, job: JobSummary): Promise<void> {
  if (job.manifest.autoRelease) await releaseJob(bus, job, { evictableAt: null });
}

/** Undefined if no peer has it now. */
export async function findObjectManifest(
  bus: Bus,
  id: ObjectId,
): Promise<ObjectManifest | undefined> {
  const reply = await bus.ask(blocksContract.getManifest, { id });
  return reply.ok ? reply.value.body.manifest : undefined;
}

/** Also asks other stores, because this tab may have joined after the retention record. */
export async function findRetentionRecords(
  bus: Bus,
  id: JobId | ObjectId | IdentityId,
): Promise<RetentionRecord[]> {
  const reply = await bus.ask(blocksContract.findRetentionRecords, { id });
  return reply.ok ? reply.value.body.releases : [];
}

export const findRetentionRecord = async (
  bus: Bus,
  job: JobSummary,
): Promise<RetentionRecord | undefined> =>
  (await findRetentionRecords(bus, job.id)).find(
    ({ owner, subject }) => owner === job.manifest.submitter && subject === job.manifest.nonce,
  );
