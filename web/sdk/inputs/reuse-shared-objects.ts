// Finds a shared file among the objects of the submitter's earlier jobs, so that it is not sent
// again. An object's id also covers its expiry and its holders, so the contents are compared.
import type { ObjectId } from '../../kernel/lib/ids.ts';
import { slowTransferMsMax, smallBytesMax } from '../../kernel/limits.ts';
import { blocksContract } from '../../kernel/protocol/contracts/blocks.ts';
import { sharedFilesOf, type JobManifest } from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../kernel/service.ts';
import type { NewSharedObject } from './pack-shared-files.ts';

/** How long an object outlives its first job, because it must last as long as a later one. */
export const reusableForMs = 7 * 24 * 3_600_000;
const candidatesMax = 3;

/** A smaller object is sent faster than it is found. */
export const isWorthReusing = ({ bytes }: NewSharedObject): boolean => bytes > smallBytesMax;

/** An object with the same contents that others hold and that lasts until `expires`, if any. */
export async function findReusable(
  bus: Bus,
  file: NewSharedObject,
  earlierJobs: readonly JobManifest[],
  expires: number,
): Promise<ObjectId | undefined> {
  const candidates = earlierJobs
    .toSorted((a, b) => b.createdAt - a.createdAt)
    .flatMap(sharedFilesOf)
    .filter(({ path, bytes }) => path === file.path && bytes === file.bytes)
    .map(({ object }) => object);
  for (const id of [...new Set(candidates)].slice(0, candidatesMax))
    if ((await isAvailable(bus, id, expires)) && (await hasContents(bus, id, file))) return id;
  return undefined;
}

async function isAvailable(bus: Bus, id: ObjectId, until: number): Promise<boolean> {
  const found = await bus.ask(blocksContract, 'objects', 'get', { id });
  if (!found.ok || found.value.body.manifest.expires < until) return false;
  const health = await bus.ask(blocksContract, 'objects', 'lookup', { id, remote: true });
  if (!health.ok) return false;
  const { copies, online, k } = health.value.body;
  return copies > 0 && online >= k;
}

async function hasContents(bus: Bus, object: ObjectId, file: NewSharedObject): Promise<boolean> {
  let segment = 0;
  for await (const bytes of file.segments()) {
    const request = { object, segment: segment++, data: 0 };
    const options = { buffers: [bytes], timeoutMs: slowTransferMsMax };
    const reply = await bus.ask(blocksContract, 'segments', 'lookup', request, options);
    if (!reply.ok || !reply.value.body.matches) return false;
  }
  return true;
}
