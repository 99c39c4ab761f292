// Decides which jobs share a code cache (protocol/sandbox/code-cache.ts).
import { isChecked, sharedFilesOf, type JobManifest } from '../../protocol/jobs/job-manifest.ts';

/**
 * Never the same for two submitters. A job that must be repeatable gets no cache: a hit changes
 * the addresses of objects, and with them the order of some sets.
 */
export function codeCacheKeyOf(manifest: JobManifest): string | undefined {
  const packages = sharedFilesOf(manifest).filter(({ role }) => role === 'package');
  if (packages.length === 0 || isChecked(manifest) || manifest.seed !== undefined) return undefined;
  return JSON.stringify([manifest.submitter, ...packages.map(({ path }) => path)]);
}
