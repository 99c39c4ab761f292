// Decides which jobs share what makes them start faster. A job can tamper with all of it, so no key
// is the same for two submitters. A job that must be repeatable has none: a cache hit changes the
// addresses of objects, and with them the order of some sets.
import { hasFormerIntegers } from '../../../protocol/formats/job-rules.ts';
import type { JobId } from '../../../lib/ids.ts';
import { staysWarm } from '../../../protocol/jobs/runtimes.ts';
import { isChecked, sharedFilesOf, type JobManifest } from '../../../protocol/jobs/job-manifest.ts';
import { semanticsOf } from '../../../protocol/sandbox/clock-and-seed-semantics.ts';
import type { RunDeps } from './run-deps.ts';

const isRepeatable = (manifest: JobManifest) => isChecked(manifest) || manifest.seed !== undefined;
const packagesOf = (manifest: JobManifest) =>
  sharedFilesOf(manifest).filter(({ role }) => role === 'package');

/** For the code cache (protocol/sandbox/code-cache.ts). */
export function codeCacheKeyOf(manifest: JobManifest): string | undefined {
  const packages = packagesOf(manifest);
  if (packages.length === 0 || isRepeatable(manifest)) return undefined;
  return JSON.stringify([manifest.submitter, ...packages.map(({ path }) => path)]);
}

/** Jobs without a `version` are all repeatable. One with former integers starts no interpreter. */
export const mayShareSandbox = (id: JobId, manifest: JobManifest): boolean =>
  staysWarm(manifest) &&
  !isRepeatable(manifest) &&
  semanticsOf(id, manifest).version !== undefined &&
  !hasFormerIntegers(manifest);

/** For a sandbox that is rewound between jobs. @throws FaultError */
export async function reuseKeyOf(
  manifest: JobManifest,
  deps: Pick<RunDeps, 'segmentHashes'>,
): Promise<string> {
  const packages = await Promise.all(
    packagesOf(manifest).map(async ({ path, bytes, object }) => [
      path,
      bytes,
      await deps.segmentHashes(object),
    ]),
  );
  return JSON.stringify([manifest.submitter, manifest.runtime, manifest.memoryMiB, packages]);
}
