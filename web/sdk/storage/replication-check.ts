// Checks whether a job would survive this tab: another store must have its ledger, code and input.
import type { ObjectId } from '../../kernel/lib/ids.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import { ledgerContract, type JobSummary } from '../../kernel/protocol/contracts/ledger.ts';
import { membershipContract, type Member } from '../../kernel/protocol/contracts/membership.ts';
import { sharedFilesOf, type JobManifest } from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../kernel/service.ts';
import { copyJobToStores } from '../../kernel/store-node-backups.ts';
import { copyToAnyOf, storingNeighbours } from './remote-copies.ts';
import { isShardable } from '../../kernel/formats/job-rules.ts';

/**
 * Whether at most one other browser in this group would hold the job, although other groups could.
 */
export async function needsStandby(bus: Bus, manifest: JobManifest): Promise<boolean> {
  const keepers = (await otherStores(bus)).filter(({ offer }) => offer?.storage.keeps !== false);
  return isShardable(manifest) && keepers.length < 2 && (await storingNeighbours(bus)).length > 0;
}

/**
 * `waitsForStandby`: a needed standby may still appear, so copies in this group alone do not count.
 */
export async function isReplicated(
  bus: Bus,
  job: JobSummary,
  waitsForStandby = false,
): Promise<boolean> {
  const objects = await jobObjectsOf(bus, job);
  if (objects === undefined) return false;
  const isOwn = job.manifest.submitter === bus.self.identity;
  if (isOwn && (await copyJobToStores(bus, job.id, objects))) return true;
  if (isOwn && (job.away || (await needsStandby(bus, job.manifest)))) {
    const homes = await bus.ask(ledgerContract, 'replicas', 'update', { job: job.id });
    if (homes.ok && (await copyToAnyOf(bus, homes.value.body.groups, objects))) return true;
    if (waitsForStandby) return false;
  }
  const others = await otherStores(bus);
  if (others.length === 0) return false;
  for (const id of objects) {
    const held = await bus.ask(blocksContract, 'objects', 'lookup', { id });
    if (!held.ok || held.value.body.copies < 1) return false;
  }
  for (const { peer } of others)
    if ((await bus.ask(ledgerContract, 'jobs', 'get', { job: job.id }, { peer })).ok) return true;
  return false;
}

async function otherStores(bus: Bus): Promise<Member[]> {
  const view = await bus.ask(membershipContract, 'members', 'query', {});
  const isOther = (member: Member) =>
    member.peer !== bus.self.peer && member.store !== null && member.status === 'alive';
  return view.ok ? view.value.body.members.filter(isOther) : [];
}

export async function jobObjectsOf(
  bus: Bus,
  { id, manifest, items }: JobSummary,
): Promise<ObjectId[] | undefined> {
  const inputs = [manifest.input];
  if (manifest.open === true) {
    const grown = await bus.ask(ledgerContract, 'batches', 'query', {
      job: id,
      from: 0,
      end: items,
    });
    if (!grown.ok) return undefined;
    inputs.push(...grown.value.body.batches.map(({ input }) => input));
  }
  const named = [...sharedFilesOf(manifest), ...inputs].flatMap((each) =>
    'object' in each ? [each.object] : [],
  );
  return [
    ...new Set([manifest.code, ...(manifest.reduce === null ? [] : [manifest.reduce]), ...named]),
  ];
}
