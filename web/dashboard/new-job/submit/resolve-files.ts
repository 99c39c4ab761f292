// Resolves the files to submit with a draft, including the Python packages that the site provides.
import { takesOption } from '../../../client/api/runtimes.ts';
import type { JobSpec, Lull, ObjectRef } from '../../../client/api/types.ts';
import type {
  PackageSources,
  PythonPackages,
} from '../../../client/sdk/runtimes/python-packages.ts';
import { parseListing } from '../../../data/values/pack-listing.ts';
import { objectId } from '../../../lib/ids.ts';
import type { DashboardDeps } from '../../shell/deps.ts';
import { codeOf, activeFilesOf, type Draft } from '../draft/draft.ts';
import { withFiles, type DraftFile } from '../draft/draft-files.ts';

type Deps = Pick<DashboardDeps, 'lull' | 'packages'>;

/** What the page has fetched from the index of Python packages. */
export const indexCache = new Map<string, unknown>();

export async function pythonPackagesOf(
  draft: Draft,
  { lull, packages: find }: Deps,
  progress: Pick<PackageSources, 'track' | 'onWait' | 'signal'> = {},
): Promise<PythonPackages> {
  // The user's own modules may import packages too.
  const { shared = {}, packages = [] } = fileOptionsOf(await unpacked(activeFilesOf(draft), lull));
  const read = async (ref: ObjectRef) => new Uint8Array(await (await lull.get(ref)).arrayBuffer());
  const sources = { ...progress, read, kept: draft.pythonVersions, cache: indexCache };
  return find(pythonOf(draft), packages, shared, sources);
}

/** @throws Error that names the missing packages and the remedy */
export async function resolveDraftFiles(draft: Draft, deps: Deps): Promise<readonly DraftFile[]> {
  const files = await unpacked(activeFilesOf(draft), deps.lull);
  if (!takesOption(draft.runtime, 'packages')) return files;
  const { packages, errors } = await pythonPackagesOf(draft, deps);
  if (errors.length > 0) throw new Error(errors.join(' '));
  return [
    ...files.filter(({ role }) => role !== 'package'),
    ...packages.map((wheel): DraftFile => ({
      role: 'package',
      path: wheel.name,
      bytes: wheel.size,
      from: wheel instanceof File ? wheel : wheel.object,
    })),
  ];
}

/** Packages are resolved whenever typing pauses. */
const downloads = new WeakMap<DraftFile, Blob>();

/** Replaces the packs of a cloned job by the files in them. */
async function unpacked(files: readonly DraftFile[], lull: Lull): Promise<readonly DraftFile[]> {
  const listing = files.find(({ role }) => role === 'listing');
  const packs = files.filter(({ role }) => role === 'pack');
  if (listing === undefined && packs.length === 0) return files;
  if (listing === undefined || packs.length === 0)
    throw new Error('Part of the packed folder is missing. Remove the rest, and share it again.');
  for (const file of [listing, ...packs])
    if (!downloads.has(file)) downloads.set(file, await lull.get(file.from as string));
  const json = new Uint8Array(await downloads.get(listing)!.arrayBuffer());
  const inside = parseListing(
    json,
    packs.map(({ bytes }) => bytes),
  ).flatMap((entries, at) => {
    let end = 0;
    return entries.map(([path, bytes, lastModified = 0]): DraftFile => {
      const content = downloads.get(packs[at]!)!.slice(end, (end += bytes));
      const from = new File([content], path, { lastModified });
      return { role: 'data', path, bytes, from };
    });
  });
  return withFiles(
    inside,
    files.filter((file) => file !== listing && file.role !== 'pack'),
  );
}

/** The files as options of the SDK, which stores them as part of the job. */
export function fileOptionsOf(
  files: readonly DraftFile[],
): Pick<JobSpec, 'shared' | 'packages' | 'programs'> {
  const entriesOf = (wanted: DraftFile['role']) =>
    files.flatMap(({ role, path: name, bytes: size, from }): [string, File | ObjectRef][] => {
      if (role !== wanted || from === null) return [];
      return [
        [name, from instanceof File ? from : { object: objectId(from), name, size, type: '' }],
      ];
    });
  const [programs, packages] = [entriesOf('program'), entriesOf('package')];
  return {
    shared: Object.fromEntries(entriesOf('data')),
    ...(programs.length > 0 && { programs: Object.fromEntries(programs) }),
    ...(packages.length > 0 && { packages: packages.map(([, wheel]) => wheel) }),
  };
}

/** The reduce step may need packages too. */
export const pythonOf = (draft: Draft): string => `${codeOf(draft)}\n${draft.reduce}`;
