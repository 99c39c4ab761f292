// Files that go along with the code: programs, Python packages, and what every item reads.
import { takesOption, type Runtime } from '../../api/runtimes.ts';
import { isSharedPath } from '../../kernel/lib/shared-path.ts';
import { programProblem } from '../../kernel/lib/wasm-program.ts';
import type { SharedFile } from '../../kernel/protocol/job-manifest.ts';

export interface DraftFile extends Pick<SharedFile, 'role' | 'path' | 'bytes'> {
  /** A file of this machine, or the id of an object that is stored already; null where it has to be chosen again. */
  readonly from: File | string | null;
  /** Why no donor can run it: the end of a sentence that begins with its name. */
  readonly problem?: string;
}

/** A program and a package mean something to their own runtime only. */
export const isUsed = ({ role }: DraftFile, runtime: Runtime): boolean =>
  role === 'data' || (role === 'program' && takesOption(runtime, 'programs')) || (role === 'package' && takesOption(runtime, 'packages'));

/** Where code finds it, from what it was called here: with its folders, where a folder was chosen. */
export function pathOf(name: string): string {
  const path = name
    .replaceAll('\\', '/')
    .replaceAll(/\p{Cc}/gu, '')
    .split('/')
    .filter((part) => part !== '' && part !== '.' && part !== '..')
    .join('/');
  return isSharedPath(path) ? path : `file-${path.replaceAll(/[^\w.-]/g, '').slice(-60)}`;
}

/** A program is called by its name in the command line. */
export const programName = (fileName: string): string =>
  fileName
    .replace(/^.*[\\/]/, '')
    .replace(/\.wasm$/i, '')
    .replaceAll(/[^\w.+-]+/g, '-');

/** @throws Error with a sentence where a program cannot be read */
export async function chosenFile(role: DraftFile['role'], name: string, file: File): Promise<DraftFile> {
  const chosen = { role, bytes: file.size, from: file };
  if (role === 'data') return { ...chosen, path: pathOf(name) };
  if (role === 'package') return { ...chosen, path: name.replace(/^.*\//, '') };
  const problem = programProblem(await bytesOf(file));
  return { ...chosen, path: programName(name), ...(problem !== undefined && { problem }) };
}

/** @throws Error with a sentence */
export async function bytesOf(file: File): Promise<Uint8Array<ArrayBuffer>> {
  try {
    return new Uint8Array(await file.arrayBuffer());
  } catch {
    throw new Error(`${file.name} cannot be read: it was moved or changed since it was chosen, or it is too large for this browser.`);
  }
}

/** What is added takes the place of what had its name. */
export const withFiles = (files: readonly DraftFile[], added: readonly DraftFile[]): DraftFile[] => {
  const key = ({ role, path }: DraftFile) => `${role} ${path}`;
  return [...new Map([...files, ...added].map((file) => [key(file), file])).values()];
};

/** null where all of them can be sent. */
export function filesProblem(files: readonly DraftFile[]): string | null {
  const missing = files.filter(({ from }) => from === null).map(({ path }) => path);
  if (missing.length > 0) return `Choose ${missing.join(', ')} again: a saved job holds the names of files, not what is in them.`;
  const bad = files.find(({ problem }) => problem !== undefined);
  return bad === undefined ? null : `${bad.path} ${bad.problem}`;
}
