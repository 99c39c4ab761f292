// Records the files that programs miss, list and remove, from manifest version 5 on. The record is
// part of the machine's state, so it moves with a running item.
import {
  isHiddenName,
  missingFilesMax,
  type FileAccess,
} from '../../web/data/values/wasi/file-access.ts';
import { absolutePath, entryAt, type Entry, type Folder } from './file-system.ts';
import type { Machine, Process } from './machine-state.ts';
import { firstLowerId } from './overlay-entries.ts';

/** A report names so many entries of folders, and counts the others. */
const listedNamesMax = 1_000;

/** The folders that every machine has, and that stand for none of the submitter's. */
const isOwnFolder = (path: string) => /^(?:out|tmp|dev)$/.test(path);
const isInOwnFolder = (path: string) => /^(?:out|dev)(?:\/|$)/.test(path) || isOwnFolder(path);

/** Runtimes look for these, above all for time zones. */
const systemFile = /^usr\/|^etc\/(?:localtime|zoneinfo)|\/zoneinfo\.zip$/;
const isPython = ({ program }: Process) => program.startsWith('python');
/** Python looks for these to find its own installation. */
const pythonLandmark = /^(?:pyvenv\.cfg$|pybuilddir\.txt$|Modules\/Setup|lib\/python)/;

/** `path` is as the program wrote it, because on the submitter's disk `..` leads out of the root. */
export function recordMissing(
  { watch, root }: Machine,
  process: Process,
  folder: string,
  path: string,
): void {
  if (watch === undefined) return;
  const missing = relativePath(`${folder}/${path}`);
  if (systemFile.test(missing) || (isPython(process) && pythonLandmark.test(missing))) return;
  if (watch.missing.size < missingFilesMax || watch.missing.has(missing))
    return void watch.missing.add(missing);
  // Past the limit, the submitter compares the whole of the nearest folder.
  let nearest = absolutePath(missing);
  while (folderAt(root, nearest) === undefined) nearest = absolutePath(`${nearest}/..`);
  watch.listed.add(relativePath(nearest));
}

export function recordListing({ watch }: Machine, process: Process, path: string): void {
  if (watch === undefined) return;
  const folder = relativePath(path);
  // Python lists a folder once before it imports from it, and reports a missing module itself.
  const isImport = isPython(process) && !watch.imported.has(folder);
  watch[isImport ? 'imported' : 'listed'].add(folder);
}

export function recordRemoval({ watch, processes }: Machine, path: string, { id }: Entry): void {
  const isInput = id < (processes[0]?.id ?? 0) || id >= firstLowerId;
  if (isInput) watch?.removed.add(relativePath(path));
}

/** The report of a machine that has finished. Undefined if it would be empty. */
export function fileAccessOf({ watch, root }: Machine): FileAccess | undefined {
  if (watch === undefined) return undefined;
  const exists = (path: string) => typeof entryAt(root, absolutePath(path)) === 'object';
  // A program checks whether its outputs and their folders exist before it creates them.
  const isOutput = (path: string) =>
    isInOwnFolder(path) ? exists(path) : folderAt(root, path) !== undefined;
  let namesLeft = listedNamesMax;
  const access: FileAccess = {
    missing: [...watch.missing].filter((path) => !isOutput(path)),
    listed: [...watch.listed].flatMap((path) => {
      const folder = isInOwnFolder(path) ? undefined : folderAt(root, path);
      if (folder === undefined) return [];
      const names = [...folder.entries.keys()].filter(
        (name) => !isHiddenName(name) && !(folder === root && isOwnFolder(name)),
      );
      namesLeft -= names.length;
      return [[path, namesLeft < 0 ? names.length : names] as const];
    }),
    removed: [...watch.removed].filter((path) => !isInOwnFolder(path) && !exists(path)),
  };
  return Object.values(access).some(({ length }) => length > 0) ? access : undefined;
}

function folderAt(root: Folder, path: string): Folder | undefined {
  const entry = entryAt(root, absolutePath(path));
  return typeof entry === 'object' && entry.kind === 'folder' ? entry : undefined;
}

/** Normalises a path from the root, but keeps the `..` that lead out of it. */
function relativePath(path: string): string {
  const names: string[] = [];
  for (const name of path.split('/')) {
    if (name === '..' && (names.at(-1) ?? '..') !== '..') names.pop();
    else if (name !== '' && name !== '.') names.push(name);
  }
  return names.join('/') || '.';
}
