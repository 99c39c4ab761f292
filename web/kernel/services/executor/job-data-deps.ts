// The dependencies through which a run reads its job's manifest, code, input and shared files.
import { FaultError } from '../../lib/outcome.ts';
import { hasTrait } from '../../lib/runtimes.ts';
import { isStoppable, sharedFilesOf } from '../../protocol/job-manifest.ts';
import { preloadedModulesOf } from '../../protocol/layer-modules.ts';
import type { RunNeeds } from './run.ts';
import { sharedReader } from './shared-reader.ts';
import type { Source } from './source.ts';

const noInput = () => Promise.reject(new FaultError('malformed', 'A job over a range has no input object.'));

export function jobDataDepsOf(source: Source): Pick<RunNeeds, 'manifest' | 'code' | 'batches' | 'reader' | 'fetchAhead' | 'shared'> {
  return {
    manifest: (job) => source.job(job),
    code: (manifest) => source.code(manifest),
    batches: (job, manifest, range) => source.batches(job, manifest, range),
    reader: (input) => (input.kind === 'range' ? { segment: noInput, sizes: noInput } : source.reader(input.object)),
    // JavaScript and stoppable programs read shared files on demand.
    fetchAhead: (manifest) => {
      const needed = hasTrait(manifest.runtime, 'readsOnDemand')
        ? []
        : sharedFilesOf(manifest).filter(
            ({ role, path }) => role !== 'data' || !isStoppable(manifest) || preloadedModulesOf(manifest).includes(path),
          );
      return source.fetchAhead(needed.map(({ object }) => object));
    },
    shared: (manifest) =>
      sharedReader(
        sharedFilesOf(manifest).map(({ object }) => object),
        (object) => source.shared(object),
      ),
  };
}
