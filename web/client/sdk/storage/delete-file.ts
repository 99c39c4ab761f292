// Implements lull.deleteFile().
import { nameOf } from '../../../kernel/lib/identity/generated-names.ts';
import type { ObjectId } from '../../../kernel/lib/ids.ts';
import type { AppView } from '../../../kernel/protocol/contracts/apps.ts';
import { loadHistory } from '../../../kernel/load-history.ts';
import { ledgerClient } from '../../../kernel/clients/ledger.ts';
import type { JobSummary } from '../../../kernel/protocol/contracts/ledger.ts';
import { sharedFilesOf, type JobInput } from '../../../kernel/protocol/jobs/job-manifest.ts';
import { isFile } from '../../../kernel/protocol/objects/object-manifest.ts';
import type { Bus } from '../../../kernel/service.ts';
import { LullError, valueOf } from '../errors.ts';
import { findReleases, updateRelease } from '../release/releases.ts';
import { fetchObjectManifest, objectIdOf } from './put-get-objects.ts';

/** @throws LullError 'refused' unless it is an own file; 'conflict' if it is in use */
export async function deleteFile(bus: Bus, id: ObjectId, apps: readonly AppView[]): Promise<void> {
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
    if (job.state === 'cancelled' || !(await usesObject(bus, job, id))) continue;
    // An embedding page must not learn of other identities' jobs.
    throw inUseBy(
      job.manifest.submitter === bus.self.identity
        ? `the job "${job.manifest.name}" (${job.id}). Delete the job first`
        : `a job of ${nameOf(job.manifest.submitter)}`,
    );
  }
  await updateRelease(bus, { subject: id, expires: file.expires, state: 'deleted' });
}

/** Rethrows the error of a read, with the cause if the file was deleted. */
export async function explainMissingFile(bus: Bus, ref: unknown, error: unknown): Promise<never> {
  if (!(error instanceof LullError) || error.code !== 'not-found') throw error;
  const id = objectIdOf(ref);
  const release = (await findReleases(bus, id)).find(({ subject }) => subject === id);
  if (release?.state !== 'deleted') throw error;
  // Without the file's manifest, its owner cannot be checked.
  throw new LullError('not-found', `The file was deleted by ${nameOf(release.owner)}.`);
}

async function usesObject(bus: Bus, job: JobSummary, id: ObjectId): Promise<boolean> {
  const { manifest, items } = job;
  const isInput = (input: JobInput) => 'object' in input && input.object === id;
  const shared = sharedFilesOf(manifest).map(({ object }) => object);
  if ([manifest.code, manifest.reduce, ...shared].includes(id) || isInput(manifest.input))
    return true;
  for (let from = manifest.input.items; from < items;) {
    const request = { job: job.id, from, end: items };
    const reply = await ledgerClient.listBatches(bus, request);
    const { batches } = valueOf(reply, 'The ledger did not respond').body;
    if (batches.some(({ input }) => isInput(input))) return true;
    const last = batches.at(-1);
    from = last === undefined ? items : last.first + last.input.items;
  }
  return false;
}
