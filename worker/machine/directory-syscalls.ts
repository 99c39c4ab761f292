// The kernel's operations on names: opening, listing, linking, renaming and removing.
import type { ItemClock } from '../item/clock.ts';
import { done, errors, type Syscall, type Handlers } from './syscall-types.ts';
import {
  entryAt,
  hasMetadata,
  isBelow,
  nameCost,
  locationOf,
  release,
  requireQuota,
  resize,
  type Entry,
  type Folder,
} from './file-system.ts';
import {
  newFile,
  openEntry,
  setEntry,
  type Machine,
  type OpenFile,
  type Process,
} from './machine-state.ts';
import { setTimes, statOf, touch, typeOf } from './file-stat.ts';
import { recordListing, recordRemoval } from './file-watch.ts';

interface Location {
  readonly folder: Folder;
  readonly name: string;
}

/** @throws Stopped if the quota is exceeded */
function attach(
  machine: Machine,
  { folder, name }: Location,
  entry: Entry,
  clock: ItemClock | undefined,
): void {
  if (machine.posix) requireQuota(machine.room, nameCost(name, entry));
  setEntry(machine, folder, name, entry);
  touch(folder, clock);
}

/** Accounts for a name that has been removed or replaced. */
function detach(
  machine: Machine,
  { folder, name }: Location,
  entry: Entry,
  clock: ItemClock | undefined,
): void {
  if (machine.posix) machine.room.held -= nameCost(name, entry);
  countLinks(machine, entry, -1);
  release(machine.room, entry);
  touch(folder, clock);
}

function countLinks({ posix }: Machine, entry: Entry, change: number): void {
  if (posix && hasMetadata(entry)) entry.links = (entry.links ?? 1) + change;
}

/**
 * The entry at `path`, with `/dev/stdin` and the like resolved through the process's descriptors.
 */
function find({ root }: Machine, open: Process['open'], path: string): Entry | number {
  const entry = entryAt(root, path);
  return typeof entry === 'object' && entry.kind === 'device'
    ? (open[entry.fd]?.entry ?? errors.noEntry)
    : entry;
}

/** Returns one of `errors` on failure. */
export function openAt(
  machine: Machine,
  open: Process['open'],
  how: Omit<Syscall<'open'>, 'op'>,
  clock?: ItemClock,
): OpenFile | number {
  const { path, folder, create, exclusive, truncate, append, write } = how;
  let entry = find(machine, open, path);
  if (entry === errors.noEntry && create) {
    const parentEntry = locationOf(machine.root, path);
    if (typeof parentEntry === 'number') return parentEntry;
    // A standard stream that has been closed.
    if (machine.posix && parentEntry.folder.entries.has(parentEntry.name)) return errors.noEntry;
    entry = newFile(machine, new Uint8Array(0));
    attach(machine, parentEntry, entry, clock);
    touch(entry, clock);
  } else if (typeof entry === 'number') return entry;
  else if (create && exclusive) return errors.exists;
  if (folder && entry.kind !== 'folder') return errors.notFolder;
  if (entry.kind === 'symlink') return errors.loop;
  if (entry.kind === 'folder' && (write || create || (truncate && machine.posix)))
    return errors.isFolder;
  const readOnly = entry.kind === 'shared' || (entry.kind === 'file' && entry.readOnly);
  if (readOnly && (write || truncate)) return errors.access;
  if (truncate && entry.kind === 'file' && typeOf(machine, entry) === 'file') {
    resize(machine.room, entry, 0);
    touch(entry, clock);
  }
  return openEntry(entry, path, { append, writes: write });
}

export function directoryOperations(
  machine: Machine,
  process: Process,
  clock: ItemClock | undefined,
) {
  const { root, posix } = machine;
  const { open } = process;
  const vacancy = (path: string) =>
    typeof entryAt(root, path) === 'number' ? locationOf(root, path) : errors.exists;
  const create = (path: string, make: (id: number) => Entry): number => {
    const parentEntry = vacancy(path);
    if (typeof parentEntry === 'number') return parentEntry;
    const entry = make(machine.nextId++);
    attach(machine, parentEntry, entry, clock);
    touch(entry, clock);
    return done;
  };

  return {
    list({ fd, from, most }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      const { entry } = file;
      if (entry.kind !== 'folder') return errors.notFolder;
      if (from < 0 && posix) return errors.invalid;
      const dots = new Map<string, Entry>();
      if (posix) {
        const parent = locationOf(root, file.path);
        dots.set('.', entry).set('..', typeof parent === 'number' ? entry : parent.folder);
      }
      if (from === 0) {
        file.listed = [...dots.keys(), ...entry.entries.keys()];
        recordListing(machine, process, file.path);
      }
      const entries = [];
      let next = from;
      // A short page would end the listing, so names that have been removed meanwhile do not count.
      for (const name of file.listed.slice(from, posix ? undefined : from + most)) {
        if (entries.length === most) break;
        const found =
          dots.get(name) ??
          entry.entries.peek?.(name) ??
          entry.entries.get(name) ??
          (posix ? undefined : entry);
        next++;
        if (found !== undefined)
          entries.push({ name, id: found.id, type: typeOf(machine, found), next });
      }
      return { entries };
    },
    stat({ path }) {
      const entry = find(machine, open, path);
      return typeof entry === 'number' ? entry : statOf(machine, entry, clock);
    },
    lookup({ path }) {
      const entry = entryAt(root, path);
      if (typeof entry === 'number') return entry;
      return {
        type: typeOf(machine, entry),
        target: entry.kind === 'symlink' ? entry.target : undefined,
      };
    },
    setTimes(call) {
      const entry =
        'path' in call ? find(machine, open, call.path) : (open[call.fd]?.entry ?? errors.badFile);
      if (typeof entry === 'number') return entry;
      setTimes(entry, call, clock);
      return done;
    },
    makeFolder: ({ path }) => create(path, (id) => ({ kind: 'folder', id, entries: new Map() })),
    symlink: ({ path, target }) => create(path, (id) => ({ kind: 'symlink', id, target })),
    link({ path, to }) {
      const [entry, parentEntry] = [entryAt(root, path), vacancy(to)];
      if (typeof entry === 'number') return entry;
      if (typeof parentEntry === 'number') return parentEntry;
      if (entry.kind === 'folder') return errors.notPermitted;
      attach(machine, parentEntry, entry, clock);
      countLinks(machine, entry, 1);
      return done;
    },
    remove({ path, folder }) {
      const entry = entryAt(root, path);
      const parentEntry = locationOf(root, path);
      if (typeof entry === 'number') return entry;
      if (typeof parentEntry === 'number') return parentEntry;
      if (entry.kind !== 'folder' && folder) return errors.notFolder;
      if (entry.kind === 'folder' && !folder) return errors.isFolder;
      if (entry.kind === 'folder' && entry.entries.size > 0) return errors.notEmpty;
      parentEntry.folder.entries.delete(parentEntry.name);
      detach(machine, parentEntry, entry, clock);
      recordRemoval(machine, path, entry);
      return done;
    },
    rename({ path, to }) {
      const entry = entryAt(root, path);
      const from = locationOf(root, path);
      const parentEntry = locationOf(root, to);
      if (typeof entry === 'number') return entry;
      if (typeof from === 'number') return from;
      if (typeof parentEntry === 'number') return parentEntry;
      const before = parentEntry.folder.entries.get(parentEntry.name);
      if (before === entry) return done;
      if (entry === root || `${to}/`.startsWith(`${path}/`)) return errors.invalid;
      if (posix && isBelow(path, to)) return errors.notEmpty;
      if (before?.kind === 'folder') {
        if (entry.kind !== 'folder') return errors.isFolder;
        if (before.entries.size > 0) return errors.notEmpty;
      } else if (before !== undefined && entry.kind === 'folder') return errors.notFolder;
      attach(machine, parentEntry, entry, clock);
      countLinks(machine, entry, 1);
      if (before !== undefined) detach(machine, parentEntry, before, clock);
      from.folder.entries.delete(from.name);
      detach(machine, from, entry, clock);
      recordRemoval(machine, path, entry);
      if (posix) moveOpenFolders(machine, path, to);
      return done;
    },
  } satisfies Partial<Handlers>;
}

/** Paths are resolved relative to open directories, which must follow a rename. */
function moveOpenFolders({ processes }: Machine, from: string, to: string): void {
  for (const file of processes.flatMap(({ open }) => open))
    if (file?.entry.kind === 'folder' && isBelow(file.path, from)) {
      file.path = to + file.path.slice(from.length);
      delete file.aliases;
    }
}
