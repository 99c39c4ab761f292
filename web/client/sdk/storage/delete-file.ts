// Implements lull.deleteFile().
import { nameOf } from '../../../kernel/lib/identity/generated-names.ts';
import type { ObjectId } from '../../../kernel/lib/ids.ts';
import type { AppView } from '../../../kernel/protocol/contracts/apps.ts';
import { loadHistory } from '../../../kernel/load-history.ts';
import { ledgerClient } from '../../../kernel/clients/ledger.ts';
import { isFile } from '../../../kernel/protocol/objects/object-manifest.ts';
import type { Bus } from '../../../kernel/service.ts';
import { LullError, valueOf } from '../errors.ts';
import { findRetentionRecords, updateRetentionRecord } from '../release/retention-records.ts';
import { fetchObjectManifest, objectIdOf } from './put-get-objects.ts';
import { possibleFilesOf } from '../release/file-holds.ts';
import { retentionOf } from '../../../kernel/protocol/objects/retention.ts';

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
  const listed = await ledgerClient.listJobs(bus);
  for (const job of valueOf(listed, 'The jobs could not be listed').body.jobs) {
    if (job.state === 'cancelled' || !(await possibleFilesOf(bus, job)).has(id)) continue;
    // An embedding page must not learn of other identities' jobs.
    throw inUseBy(
      job.manifest.submitter === bus.self.identity
        ? `the job "${job.manifest.name}" (${job.id}). Delete the job first`
        : `a job of ${nameOf(job.manifest.submitter)}`,
    );
  }
  // This tab's ledger lacks the jobs of other groups.
  const holds = (await findRetentionRecords(bus, id)).filter(({ usedBy }) => usedBy !== undefined);
  const hold = holds.find(({ expires }) => retentionOf({ expires }, wallMs).verdict === 'keep');
  if (hold !== undefined) throw inUseBy(`a job of ${nameOf(hold.owner)}`);
  const { expires, softExpiry } = file;
  await updateRetentionRecord(bus, { subject: id, expires, softExpiry, state: 'deleted' });
}

/** Rethrows the error of a read, with the cause if the file was deleted. */
export async function explainMissingFile(bus: Bus, ref: unknown, error: unknown): Promise<never> {
  if (!(error instanceof LullError) || error.code !== 'not-found') throw error;
  const id = objectIdOf(ref);
  const release = (await findRetentionRecords(bus, id)).find(
    ({ subject, state }) => subject === id && state === 'deleted',
  );
  if (release === undefined) throw error;
  // Without the file's manifest, its owner cannot be checked.
  throw new LullError('not-found', `The file was deleted by ${nameOf(release.owner)}.`);
}
