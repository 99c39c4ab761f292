// The dependencies through which a run reads its job's manifest, code, input and shared files.
import { FaultError } from '../../../lib/outcome.ts';
import { joinPieces } from '../../../protocol/jobs/item-pieces.ts';
import { itemBytesMaxOf } from '../../../protocol/jobs/item-size.ts';
import { hasTrait } from '../../../protocol/jobs/runtimes.ts';
import {
  isStoppable,
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../../protocol/jobs/job-manifest.ts';
import { preloadedModulesOf } from '../../../protocol/jobs/validate-layer-modules.ts';
import type { RunDeps } from './run-deps.ts';
import { createSharedFileReader } from './shared-file-reader.ts';
import type { JobDataSource } from './job-data-source.ts';

const noInput = () =>
  Promise.reject(new FaultError('malformed', 'A job over a range has no input object.'));

/** Packs are read on demand. So is all other data, by JavaScript and stoppable programs. */
function isNeededAtStart({ role, path }: SharedFile, manifest: JobManifest): boolean {
  if (role === 'listing') return true;
  if (role === 'pack' || hasTrait(manifest.runtime, 'readsOnDemand')) return false;
  return role !== 'data' || !isStoppable(manifest) || preloadedModulesOf(manifest).includes(path);
}

export function jobDataDepsOf(
  source: JobDataSource,
): Pick<
  RunDeps,
  'manifest' | 'code' | 'batches' | 'reader' | 'joiner' | 'fetchAhead' | 'segmentHashes' | 'shared'
> {
  return {
    manifest: (job) => source.job(job),
    code: (manifest) => source.code(manifest),
    batches: (job, manifest, range) => source.batches(job, manifest, range),
    reader: (input) =>
      input.kind === 'range' ? { segment: noInput, sizes: noInput } : source.reader(input.object),
    joiner: (job, manifest) => {
      const pieces = source.pieces(job, manifest);
      return (item) => joinPieces(item, itemBytesMaxOf(manifest), pieces);
    },
    fetchAhead: async (manifest, onProgress) => {
      const needed = sharedFilesOf(manifest).filter((file) => isNeededAtStart(file, manifest));
      const totalBytes = needed.reduce((sum, { bytes }) => sum + bytes, 0);
      const what = needed.every(({ role }) => role === 'package') ? 'packages' : 'files';
      let earlierBytes = 0;
      for (const { object, bytes } of needed) {
        // Whole segments arrive in bursts, from which no rate follows.
        await source.prefetch(object, (doneBytes) =>
          onProgress?.({
            what,
            doneBytes: earlierBytes + doneBytes,
            totalBytes,
            bytesPerSecond: 0,
          }),
        );
        earlierBytes += bytes;
      }
    },
    segmentHashes: (object) => source.segmentHashes(object),
    shared: (manifest) =>
      createSharedFileReader(
        sharedFilesOf(manifest).map(({ object }) => object),
        (object) => source.shared(object),
      ),
  };
}
