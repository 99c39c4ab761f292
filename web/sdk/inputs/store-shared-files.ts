// Stores a job's shared files (data, programs and Python packages), and describes them for runs in
// this tab's sandbox.
import { descriptorOf } from '../../api/runtimes.ts';
import { forEachConcurrently } from '../../kernel/lib/async/for-each-concurrently.ts';
import type { OwnProgram } from '../../kernel/protocol/contracts/executor.ts';
import {
  sharedFilesOf,
  type JobManifest,
  type SharedFile,
} from '../../kernel/protocol/jobs/job-manifest.ts';
import type { Bus } from '../../kernel/service.ts';
import { LullError } from '../errors.ts';
import {
  objectIdOf,
  fetchObjectManifest,
  putSegments,
  type PutSource,
} from '../storage/put-get-objects.ts';
import type { SharedObjectInput } from './pack-shared-files.ts';
import { findReusable, isWorthReusing, reusableForMs } from './reuse-shared-objects.ts';

export interface SharedStorage {
  readonly bus: Bus;
  readonly expires: number;
  /** The user did not choose `expires`, so objects may be kept longer, for later jobs. */
  readonly mayOutlive?: boolean;
  readonly earlierJobs?: readonly JobManifest[];
  readonly signal: AbortSignal;
  readonly put?: PutSource;
}

const concurrentUploadsMax = 8;

/** @throws LullError that names the file */
export async function storeSharedFiles(
  storage: SharedStorage,
  files: readonly SharedObjectInput[],
): Promise<SharedFile[]> {
  const stored: SharedFile[] = [];
  await forEachConcurrently([...files.entries()], concurrentUploadsMax, async ([index, file]) => {
    const { role, path } = file;
    try {
      stored[index] = { role, path, ...(await storeObject(storage, file)) };
    } catch (error) {
      throw error instanceof LullError && error.code !== 'aborted'
        ? new LullError(error.code, `${path}: ${error.message}`)
        : error;
    }
  });
  return stored;
}

async function storeObject(
  { bus, expires, mayOutlive = false, earlierJobs = [], signal, put }: SharedStorage,
  file: SharedObjectInput,
): Promise<Pick<SharedFile, 'object' | 'bytes'>> {
  if ('stored' in file) {
    const object = objectIdOf(file.stored);
    return { object, bytes: (await fetchObjectManifest(bus, object)).size };
  }
  const { path, type, bytes, segments } = file;
  const isReusable = isWorthReusing(file);
  const reused = isReusable ? await findReusable(bus, file, earlierJobs, expires) : undefined;
  if (reused !== undefined) return { object: reused, bytes };
  const settings = {
    name: path.split('/').at(-1)!.slice(0, 200),
    type: type.slice(0, 100),
    expires: isReusable && mayOutlive ? expires + reusableForMs : expires,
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
