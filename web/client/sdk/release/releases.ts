// Reads and changes the release of a job (rule 12).
import { slowTransferMsMax } from '../../../kernel/limits.ts';
import type { RequestOf } from '../../../kernel/protocol/contract.ts';
import { blocksClient } from '../../../kernel/clients/blocks.ts';
import type { blocksContract } from '../../../kernel/protocol/contracts/blocks.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import type { Release } from '../../../kernel/protocol/objects/release.ts';
import type { Bus } from '../../../kernel/service.ts';
import { valueOf } from '../errors.ts';

type Update = RequestOf<typeof blocksContract, 'releases', 'update'>;
export type ReleaseChange = Pick<Update, 'state' | 'received' | 'evictableAt'>;

/** @throws LullError */
export async function updateRelease(bus: Bus, update: Update): Promise<void> {
  valueOf(
    await blocksClient.updateRelease(bus, update, { timeoutMs: slowTransferMsMax }),
    'The change could not be recorded',
  );
}

/** @throws LullError */
export const releaseJob = (
  bus: Bus,
  { id, manifest }: JobSummary,
  change: ReleaseChange,
): Promise<void> =>
  updateRelease(bus, { subject: manifest.nonce, job: id, expires: manifest.expires, ...change });

/** Precedes a new round, whose results nobody has received. @throws LullError */
export async function retainJob(bus: Bus, job: JobSummary): Promise<void> {
  if (job.manifest.autoRelease) await releaseJob(bus, job, { evictableAt: null });
}

export const isReleaseOf = ({ manifest }: JobSummary, { owner, subject }: Release): boolean =>
  owner === manifest.submitter && subject === manifest.nonce;

/** Also asks other stores, because this tab may have joined after the release. */
export async function findRelease(bus: Bus, job: JobSummary): Promise<Release | undefined> {
  const reply = await blocksClient.findReleases(bus, { id: job.id });
  return reply.ok ? reply.value.body.releases.find((one) => isReleaseOf(job, one)) : undefined;
}
