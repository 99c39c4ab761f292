// Implements lull.deleteFile().
import { nameOf } from '../../../lib/identity/generated-names.ts';
import type { IdentityId, ObjectId } from '../../../lib/ids.ts';
import type { AppView } from '../../../protocol/contracts/apps.ts';
import { findDeleter } from '../../../platform/requests/find-deleter.ts';
import { loadHistory } from '../../../platform/requests/load-history.ts';
import { ledgerContract } from '../../../protocol/contracts/ledger.ts';
import { isFile } from '../../../protocol/objects/object-manifest.ts';
import type { Bus } from '../../../platform/service.ts';
import { LullError, valueOf } from '../errors.ts';
import { findRetentionRecords, updateRetentionRecord } from '../release/retention-records.ts';
import { fetchObjectManifest, objectIdOf } from './put-get-objects.ts';
import { possibleFilesOf } from '../release/file-holds.ts';
import { jobExpiry } from '../../../protocol/jobs/job-life.ts';
import { expiryGraceMs } from '../../../protocol/limits.ts';

/** @throws LullError 'refused' unless it is an own file; 'conflict' if it is in use */
export async function deleteFile(
  bus: Bus,
  id: ObjectId,
  apps: readonly AppView[],
  wallMs: number,
): Promise<void> {
  const file = await fetchObjectManifest(bus, id);
  if (!isFile(file))
    throw new LullError('refused', 'This object is part of a job or app, and is deleted with it.');
  if (file.by !== bus.self.identity)
    throw new LullError('refused', 'Only the identity that stored a file may delete it.');
  const inUseBy = (user: string) =>
    new LullError('conflict', `The file "${file.name || id}" is used by ${user}.`);
  for (const { id: app, manifest } of apps)
    if (manifest.code === id || manifest.shared?.some(({ object }) => object === id))
      throw inUseBy(`the app "${manifest.name}" (${app}). Stop the app first`);
  await loadHistory(bus, {});
  const listed = await bus.ask(ledgerContract.listJobs, {});
  // This tab's ledger lacks the jobs of other groups, but they have left holds.
  const holds: { owner: IdentityId; expires: number }[] = (
    await findRetentionRecords(bus, id)
  ).filter(({ usedBy }) => usedBy !== undefined);
  for (const job of valueOf(listed, 'The jobs could not be listed').body.jobs) {
    if (job.state === 'cancelled' || !(await possibleFilesOf(bus, job)).has(id)) continue;
    const { submitter: owner, name } = job.manifest;
    // An embedding page must not learn of other identities' jobs.
    if (owner === bus.self.identity)
      throw inUseBy(`the job "${name}" (${job.id}). Delete the job first`);
    holds.push({ owner, expires: jobExpiry(job) });
  }
  const [last] = holds.toSorted((a, b) => b.expires - a.expires);
  if (last !== undefined && last.expires + expiryGraceMs > wallMs) {
    const user = last.owner === bus.self.identity ? 'yours' : nameOf(last.owner);
    throw inUseBy(
      `a job of ${user}. You can delete it once that job is deleted, or after ${formatUtc(last.expires + expiryGraceMs)} unless the job is extended`,
    );
  }
  const { expires, softExpiry } = file;
  await updateRetentionRecord(bus, { subject: id, expires, softExpiry, state: 'deleted' });
}

/** Rounded up to the minute: '2030-01-31 14:05 UTC'. */
const formatUtc = (ms: number): string =>
  `${new Date(ms + 59_999).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Rethrows the error of a read, with the cause if the file was deleted. */
export async function explainMissingFile(bus: Bus, ref: unknown, error: unknown): Promise<never> {
  if (!(error instanceof LullError) || error.code !== 'not-found') throw error;
  const deleter = await findDeleter(bus, objectIdOf(ref));
  if (deleter === undefined) throw error;
  throw new LullError('not-found', `The file was deleted by ${nameOf(deleter)}.`);
}
