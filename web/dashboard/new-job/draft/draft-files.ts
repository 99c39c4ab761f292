// The files attached to a draft: programs, Python packages and shared files.
import { takesOption, type Runtime } from '../../../client/api/runtimes.ts';
import { isSharedPath } from '../../../protocol/jobs/validate-shared-path.ts';
import { isSharedData } from '../../../protocol/jobs/job-manifest.ts';
import { programError } from '../../../data/values/wasi/program-check.ts';
import { readFileBytes } from '../../sources/read-file-bytes.ts';
import type { TrialFile } from '../../sources/trial-source.ts';

export interface DraftFile extends TrialFile {
  /** Why the program cannot run, as the rest of a sentence that starts with its name. */
  readonly problem?: string;
}

/** Where in a chosen folder each item's file was. */
export const itemPaths = new WeakMap<File, string>();

/** Programs and packages only apply to their own runtime. */
export const isUsedByRuntime = ({ role }: DraftFile, runtime: Runtime): boolean =>
  isSharedData({ role }) ||
  (role === 'program' && takesOption(runtime, 'programs')) ||
  (role === 'package' && takesOption(runtime, 'packages'));

/** Converts a local name, with any folders, to the path at which the code finds the file. */
export function sharedPathOf(name: string): string {
  const path = name
    .replaceAll('\\', '/')
    .replaceAll(/\p{Cc}/gu, '')
    .split('/')
    .filter((part) => part !== '' && part !== '.' && part !== '..')
    .join('/');
  return isSharedPath(path) ? path : `file-${path.replaceAll(/[^\w.-]/g, '').slice(-60)}`;
}

/** The name by which the command line calls a program. */
const programName = (fileName: string): string =>
  fileName
    .replace(/^.*[\\/]/, '')
    .replace(/\.wasm$/i, '')
    .replaceAll(/[^\w.+-]+/g, '-');

/** @throws Error with a user-facing message if a program cannot be read */
export async function draftFileOf(
  role: DraftFile['role'],
  name: string,
  file: File,
): Promise<DraftFile> {
  const chosen = { role, bytes: file.size, from: file };
  if (role === 'data') return { ...chosen, path: sharedPathOf(name) };
  if (role === 'package') return { ...chosen, path: name.replace(/^.*\//, '') };
  const error = programError(await readFileBytes(file));
  return { ...chosen, path: programName(name), ...(error !== undefined && { problem: error }) };
}

/** Stands for a file that a sample needs, until the user chooses one with this path. */
export const wantedFile = (path: string): DraftFile => ({
  role: 'data',
  path,
  bytes: 0,
  from: null,
});

export const isWanted = ({ from, bytes }: DraftFile): boolean => from === null && bytes === 0;

/** An added file replaces one with the same role and path. */
export const withFiles = (
  files: readonly DraftFile[],
  added: readonly DraftFile[],
): DraftFile[] => {
  const key = ({ role, path }: DraftFile) => `${role} ${path}`;
  return [...new Map([...files, ...added].map((file) => [key(file), file])).values()];
};

/** null if all files can be uploaded. */
export function filesError(files: readonly DraftFile[]): string | null {
  const wanted = files.filter(isWanted).map(({ path }) => path);
  if (wanted.length > 0)
    return `The job still needs ${wanted.join(', ')}. Share a folder in which the files have these paths, or remove them from the list.`;
  const missing = files.filter(({ from }) => from === null).map(({ path }) => path);
  if (missing.length > 0)
    return `Choose ${missing.length > 5 ? `the ${missing.length} files` : missing.join(', ')} again: the draft has the names of its files, but not their contents.`;
  const bad = files.find(({ problem }) => problem !== undefined);
  return bad === undefined ? null : `${bad.path} ${bad.problem}`;
}
