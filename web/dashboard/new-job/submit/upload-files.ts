// Uploads a draft's files as objects that expire with the job.
import type { JobSpec, Lull, ObjectRef } from '../../../sdk/types.ts';
import type { DraftFile } from '../files/draft-files.ts';

export type UploadedFiles = Pick<JobSpec, 'shared' | 'packages' | 'programs'>;

/**
 * Uploads one file at a time, so that they do not compete on a slow link. Packages and programs are
 * left to the SDK, which inspects them first.
 * @throws Error that names the file
 */
export async function uploadFiles(
  lull: Pick<Lull, 'put'>,
  lookUp: (object: string) => Promise<ObjectRef>,
  files: readonly DraftFile[],
  expiresAt: Date | undefined,
  onProgress: (doneBytes: number, allBytes: number) => void,
): Promise<UploadedFiles> {
  const packages = files.flatMap(({ role, from }) =>
    role === 'package' && from instanceof File ? [from] : [],
  );
  const fresh = files.flatMap(({ role, path, from }) =>
    role === 'program' && from instanceof File ? [[path, from] as const] : [],
  );
  const others = files.filter(
    ({ role, from }) => role !== 'package' && !(role === 'program' && from instanceof File),
  );
  const allBytes = others.reduce(
    (sum, { from, bytes }) => sum + (from instanceof File ? bytes : 0),
    0,
  );
  const stored: {
    readonly role: DraftFile['role'];
    readonly path: string;
    readonly ref: ObjectRef;
  }[] = [];
  let before = 0;
  for (const { role, path, bytes, from } of others) {
    try {
      if (typeof from === 'string')
        stored.push({ role, path, ref: { ...(await lookUp(from)), name: path } });
      else if (from !== null) {
        const done = before;
        const ref = await lull.put(from, {
          name: path.split('/').at(-1)!,
          ...(expiresAt !== undefined && { expiresAt }),
          onProgress: (doneBytes) => onProgress(done + doneBytes, allBytes),
        });
        stored.push({ role, path, ref });
        before += bytes;
      }
    } catch (error) {
      throw new Error(
        `${path} could not be stored. ${error instanceof Error ? error.message : String(error)}`,
      );
    }
  }
  const byPath = (role: DraftFile['role']) =>
    Object.fromEntries(
      stored.filter((each) => each.role === role).map(({ path, ref }) => [path, ref]),
    );
  const shared = byPath('data');
  const programs = { ...byPath('program'), ...Object.fromEntries(fresh) };
  return {
    ...(Object.keys(shared).length > 0 && { shared }),
    ...(Object.keys(programs).length > 0 && { programs }),
    ...(packages.length > 0 && { packages }),
  };
}
