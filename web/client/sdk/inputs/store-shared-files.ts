// Stores a job's shared files (data, programs and Python packages), and describes them for runs in
// this tab's sandbox.
import { descriptorOf } from '../../api/runtimes.ts';
import { forEachConcurrently } from '../../../lib/async/for-each-concurrently.ts';
import type { OwnProgram } from '../../../protocol/contracts/executor.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../../protocol/jobs/job-manifest.ts';
import { LullError } from '../errors.ts';
import { adoptObject, type Adopter } from '../storage/adopt-object.ts';
import { putSegments } from '../storage/put-get-objects.ts';
import type { SharedObjectInput } from './pack-shared-files.ts';

const concurrentUploadsMax = 8;

/** @throws LullError that names the file */
export async function storeSharedFiles(
  storage: Adopter,
  files: readonly SharedObjectInput[],
): Promise<SharedFile[]> {
  const stored: SharedFile[] = [];
  await forEachConcurrently([...files.entries()], concurrentUploadsMax, async ([index, file]) => {
    const { role, path } = file;
    try {
      const date = 'modified' in file && { modified: file.modified };
      stored[index] = { role, path, ...(await storeObject(storage, file)), ...date };
    } catch (error) {
      throw error instanceof LullError && error.code !== 'aborted'
        ? new LullError(error.code, `${path}: ${error.message}`)
        : error;
    }
  });
  return stored;
}

async function storeObject(
  storage: Adopter,
  file: SharedObjectInput,
): Promise<Pick<SharedFile, 'object' | 'bytes'>> {
  if ('stored' in file) {
    const { object, size } = await adoptObject(storage, file.stored);
    return { object, bytes: size };
  }
  const { path, type, bytes, segments } = file;
  const { bus, expires, signal, put } = storage;
  const settings = {
    name: path.split('/').at(-1)!.slice(0, 200),
    type: type.slice(0, 100),
    expires,
    mayBeKnown: true,
    signal,
  };
  const { object } = await (put?.(segments, settings) ?? putSegments(bus, segments(), settings));
  return { object, bytes };
}

/** Describes a job's code for a run in this tab's own sandbox, outside the queue. */
export const ownProgram = (manifest: JobManifest, code: string): OwnProgram => ({
  code,
  runtime: manifest.runtime,
  ...(sharedFilesOf(manifest).length > 0 && {
    shared: sharedFilesOf(manifest).map(({ object, ...file }) => ({ ...file, from: object })),
  }),
});

export const reduceProgram = (manifest: JobManifest, code: string): OwnProgram => ({
  ...ownProgram(manifest, code),
  runtime: descriptorOf(manifest.runtime).reducesIn,
});
