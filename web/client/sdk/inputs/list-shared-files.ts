// Lists and validates a job's shared files, programs and packages before any is stored.
import { isSharedPath, sharedPathCharsMax } from '../../../protocol/jobs/validate-shared-path.ts';
import { sharedFilesMax } from '../../../protocol/limits.ts';
import type { SharedFile } from '../../../protocol/jobs/job-manifest.ts';
import { badInput, LullError } from '../errors.ts';
import type { JobSpec, ObjectRef, SharedData } from '../../api/types.ts';

export interface SharedFileInput {
  readonly role: SharedFile['role'];
  readonly path: string;
  readonly data: SharedData;
}

/** @throws LullError 'bad-input' for invalid data or an invalid path */
export function listSharedFiles({
  shared = {},
  programs = {},
  packages = [],
}: Pick<JobSpec, 'shared' | 'programs' | 'packages'>): SharedFileInput[] {
  const files: SharedFileInput[] = [
    ...Object.entries(shared).map(([path, data]) => ({ role: 'data' as const, path, data })),
    ...Object.entries(programs).map(([path, data]) => ({ role: 'program' as const, path, data })),
    ...packages.map((data) => ({
      role: 'package' as const,
      path: data instanceof Blob && !('name' in data) ? '' : String(data.name),
      data,
    })),
  ];
  const count = Object.keys(shared).length;
  if (count > sharedFilesMax)
    throw new LullError(
      'too-large',
      `A job may share at most ${sharedFilesMax} files; this one has ${count}.`,
    );
  for (const { role, path, data } of files) {
    if (role === 'package' && path === '')
      throw badInput("A package must be a File or a stored object with the wheel's file name.");
    if (path.length > sharedPathCharsMax)
      throw badInput(
        `The shared file path "${path.slice(0, 100)}…" has ${path.length} characters, but the limit is ${sharedPathCharsMax}.`,
      );
    if (/\p{Surrogate}/u.test(path))
      throw badInput(
        `The name of the shared file ${JSON.stringify(path)} is not UTF-8. Rename it.`,
      );
    if (!isSharedPath(path))
      throw badInput(
        `Invalid shared file path "${path.slice(0, 100)}": use a relative path such as data/map.csv, without "..", backslashes or control characters.`,
      );
    if (!isData(data))
      throw badInput(
        `The shared file "${path}" must be a Blob, bytes, a string, or the result of put().`,
      );
  }
  return files;
}

const isData = (data: unknown): data is SharedData =>
  typeof data === 'string' ||
  data instanceof Blob ||
  data instanceof Uint8Array ||
  isObjectRef(data);
export const isObjectRef = (data: unknown): data is ObjectRef =>
  typeof data === 'object' && data !== null && 'object' in data;
