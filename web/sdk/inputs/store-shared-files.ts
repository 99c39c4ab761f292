// Stores a job's shared files (data, programs and Python packages), and describes them for runs in
// this tab's sandbox.
import { descriptorOf } from '../../api/runtimes.ts';
import type { Clock } from '../../kernel/platform.ts';
import type { OwnProgram } from '../../kernel/protocol/contracts/executor.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../kernel/service.ts';
import { LullError } from '../errors.ts';
import { isObjectRef, type SharedFileInput } from './list-shared-files.ts';
import {
  objectIdOf,
  fetchObjectManifest,
  putObject,
  type PutSource,
} from '../storage/put-get-objects.ts';

/** @throws LullError that names the file */
export function storeSharedFiles(
  bus: Bus,
  clock: Clock,
  files: readonly SharedFileInput[],
  expiresAt: Date,
  signal: AbortSignal,
  put?: PutSource,
): Promise<SharedFile[]> {
  return Promise.all(
    files.map(async ({ role, path, data }) => {
      try {
        if (isObjectRef(data)) {
          const object = objectIdOf(data);
          return { role, path, object, bytes: (await fetchObjectManifest(bus, object)).size };
        }
        const options = { name: path.split('/').at(-1)!, expiresAt, signal };
        const { object, size } = await putObject(bus, data, clock.wall(), options, put);
        return { role, path, object, bytes: size };
      } catch (error) {
        throw error instanceof LullError && error.code !== 'aborted'
          ? new LullError(error.code, `${path}: ${error.message}`)
          : error;
      }
    }),
  );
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
