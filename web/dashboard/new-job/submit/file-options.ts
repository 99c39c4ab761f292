// Converts a draft's files to options of the SDK, which stores them as part of the job.
import type { JobSpec, ObjectRef } from '../../../client/api/types.ts';
import { userMessageOf } from '../../shell/deps.ts';
import type { DraftFile } from '../draft/draft-files.ts';

/** @throws Error that names a stored file that cannot be found */
export async function fileOptionsOf(
  files: readonly DraftFile[],
  lookUp: (object: string) => Promise<ObjectRef>,
): Promise<Pick<JobSpec, 'shared' | 'packages' | 'programs'>> {
  const stored = (path: string, object: string) =>
    lookUp(object).then(
      (ref) => ({ ...ref, name: path }),
      (error: unknown) => {
        throw new Error(`${path} could not be found. ${userMessageOf(error)}`);
      },
    );
  const entriesOf = async (wanted: DraftFile['role']) => {
    const entries: [string, File | ObjectRef][] = [];
    for (const { role, path, from } of files)
      if (role === wanted && from !== null)
        entries.push([path, typeof from === 'string' ? await stored(path, from) : from]);
    return entries;
  };
  const [shared, programs] = [await entriesOf('data'), await entriesOf('program')];
  const packages = files.flatMap(({ role, from }) =>
    role === 'package' && from instanceof File ? [from] : [],
  );
  return {
    ...(shared.length > 0 && { shared: Object.fromEntries(shared) }),
    ...(programs.length > 0 && { programs: Object.fromEntries(programs) }),
    ...(packages.length > 0 && { packages }),
  };
}
