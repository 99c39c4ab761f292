// The dependencies through which a run reads its job's manifest, code, input and shared files.
import { FaultError } from '../../lib/outcome.ts';
import { hasTrait } from '../../lib/jobs/runtimes.ts';
import { isStoppable, sharedFilesOf } from '../../protocol/jobs/job-manifest.ts';
import { preloadedModulesOf } from '../../protocol/jobs/validate-layer-modules.ts';
import type { RunDeps } from './run.ts';
import { createSharedFileReader } from './shared-file-reader.ts';
import type { JobDataSource } from './job-data-source.ts';

const noInput = () =>
  Promise.reject(new FaultError('malformed', 'A job over a range has no input object.'));

export function jobDataDepsOf(
  source: JobDataSource,
): Pick<RunDeps, 'manifest' | 'code' | 'batches' | 'reader' | 'fetchAhead' | 'shared'> {
  return {
    manifest: (job) => source.job(job),
    code: (manifest) => source.code(manifest),
    batches: (job, manifest, range) => source.batches(job, manifest, range),
    reader: (input) =>
      input.kind === 'range' ? { segment: noInput, sizes: noInput } : source.reader(input.object),
    // JavaScript and stoppable programs read shared files on demand.
    fetchAhead: (manifest) => {
      const needed = hasTrait(manifest.runtime, 'readsOnDemand')
        ? []
        : sharedFilesOf(manifest).filter(
            ({ role, path }) =>
              role !== 'data' ||
              !isStoppable(manifest) ||
              preloadedModulesOf(manifest).includes(path),
          );
      return source.prefetch(needed.map(({ object }) => object));
    },
    shared: (manifest) =>
      createSharedFileReader(
        sharedFilesOf(manifest).map(({ object }) => object),
        (object) => source.shared(object),
      ),
  };
}
