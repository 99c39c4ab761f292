// WASI's rights. As in POSIX, a descriptor starts with all that its file type and access mode
// allow; the program can then drop some.
import { errors, type FileType } from './syscall-types.ts';
import type { Machine, OpenFile } from './machine-state.ts';
import { typeOf } from './file-stat.ts';

export const rights = {
  datasync: 1 << 0,
  read: 1 << 1,
  seek: 1 << 2,
  setFlags: 1 << 3,
  sync: 1 << 4,
  tell: 1 << 5,
  write: 1 << 6,
  advise: 1 << 7,
  allocate: 1 << 8,
  createFolder: 1 << 9,
  createFile: 1 << 10,
  linkSource: 1 << 11,
  linkTarget: 1 << 12,
  open: 1 << 13,
  list: 1 << 14,
  readLink: 1 << 15,
  renameSource: 1 << 16,
  renameTarget: 1 << 17,
  statPath: 1 << 18,
  truncatePath: 1 << 19,
  setPathTimes: 1 << 20,
  stat: 1 << 21,
  resize: 1 << 22,
  setTimes: 1 << 23,
  symlink: 1 << 24,
  removeFolder: 1 << 25,
  unlink: 1 << 26,
  poll: 1 << 27,
} as const;

export const allRights = 0x1fff_ffff;
export const writeRights = rights.write | rights.allocate | rights.resize;

const common =
  rights.datasync | rights.sync | rights.setFlags | rights.stat | rights.setTimes | rights.poll;
const stream = rights.read | rights.write;
const seekable = rights.seek | rights.tell | rights.advise | rights.allocate;
const rightsByType: Readonly<Record<FileType, number>> = {
  pipe: common | stream,
  // Without the right to seek, `isatty` would take it for a terminal.
  characterDevice: common | stream | seekable,
  file: common | stream | seekable | rights.resize,
  folder: allRights & ~(stream | seekable | rights.resize),
  symlink: 0,
};

export function rightsOf(machine: Machine, file: OpenFile): NonNullable<OpenFile['rights']> {
  if (file.rights !== undefined) return file.rights;
  // What a process starts with goes one way only.
  const writes = file.writes || (file.entry.kind === 'sink' && file.entry.told);
  return initialRights(machine, file, allRights & ~(writes ? rights.read : writeRights), allRights);
}

export function initialRights(
  machine: Machine,
  { entry }: OpenFile,
  base: number,
  inheriting: number,
): NonNullable<OpenFile['rights']> {
  return {
    base: base & rightsByType[typeOf(machine, entry)],
    inheriting: entry.kind === 'folder' ? inheriting : 0,
  };
}

/** The error for missing rights: that of POSIX, where it has one. */
export function denial(type: FileType, missing: number): number {
  if (type === 'pipe' && (missing & seekable) !== 0) return errors.notSeekable;
  if (type === 'folder' && (missing & rights.read) !== 0) return errors.isFolder;
  if ((missing & rights.resize) !== 0) return errors.invalid;
  if ((missing & (stream | seekable)) !== 0) return errors.badFile;
  return (missing & rightsByType[type]) === 0 ? errors.notFolder : errors.notCapable;
}
