// What the programs of a machine may do: files, pipes, time, chance and threads. Everything that they change is in `Machine`; nothing here waits.
import { done, errors, Exit, waitEnds, type Answer, type Call, type Host, type Operation } from './calls.ts';
import { entryAt, placeOf, readPipe, release, resize, writeAt, writePipe, type Entry } from './files.ts';
import {
  addThread,
  close,
  newFile,
  opened,
  pipeKey,
  wake,
  type Machine,
  type Open,
  type Outside,
  type Process,
  type Thread,
} from './machine.ts';

/** What a thread waits for that needs bytes which have not come yet. */
export const outsideKey = 'outside';
/** What a thread waits for that lets the others go first. */
export const turnKey = 'turn';
const addressKey = ({ id }: Process, address: number) => `address ${id} ${address}`;
const nothing = new Uint8Array(0);

/** What is at the path for a program that has these files open. */
function find({ root }: Machine, open: Process['open'], path: string): Entry | number {
  const entry = entryAt(root, path);
  return typeof entry === 'object' && entry.kind === 'device' ? (open[entry.fd]?.entry ?? errors.noEntry) : entry;
}

/** One of `errors` where it cannot be opened so. */
export function openAt(machine: Machine, open: Process['open'], how: Omit<Call<'open'>, 'op'>): Open | number {
  const { path, folder, create, exclusive, truncate, append, write } = how;
  let entry = find(machine, open, path);
  if (entry === errors.noEntry && create) {
    const place = placeOf(machine.root, path);
    if (typeof place === 'number') return place;
    entry = newFile(machine, new Uint8Array(0));
    entry.uses++;
    place.folder.entries.set(place.name, entry);
  } else if (typeof entry === 'number') return entry;
  else if (create && exclusive) return errors.exists;
  if (folder && entry.kind !== 'folder') return errors.notFolder;
  if (entry.kind === 'folder' && (write || create)) return errors.isFolder;
  const readOnly = entry.kind === 'shared' || (entry.kind === 'file' && entry.readOnly);
  if (readOnly && (write || truncate)) return errors.access;
  if (truncate && entry.kind === 'file') resize(machine.room, entry, 0);
  return opened(entry, path, { append, writes: write });
}

/** The calls of one thread. */
export function kernel(machine: Machine, process: Process, thread: Thread, outside: Outside): Host {
  const { root, room } = machine;
  const { open } = process;
  const now = () => BigInt(Math.floor(outside.now())) * 1_000_000n + machine.slept;
  const statOf = (entry: Entry) => ({
    id: entry.id,
    folder: entry.kind === 'folder',
    pipe: entry.kind === 'pipe',
    size: entry.kind === 'file' || entry.kind === 'shared' ? entry.size : 0,
  });
  const closed = (fd: number): number => {
    const file = open[fd];
    if (file === undefined) return errors.badFile;
    open[fd] = undefined;
    close(machine, file);
    return done;
  };

  const operations: { readonly [Op in Operation]: (call: Call<Op>) => Answer<Op> } = {
    open(call) {
      const file = openAt(machine, open, call);
      if (typeof file === 'number') return file;
      let fd = open.indexOf(undefined, 3);
      if (fd < 0) fd = open.length;
      open[fd] = file;
      return { fd };
    },
    close: ({ fd }) => closed(fd),
    renumber({ fd, to }) {
      const file = open[fd];
      if (file === undefined || open[to] === undefined) return errors.badFile;
      if (fd === to) return done;
      closed(to);
      open[to] = file;
      open[fd] = undefined;
      return done;
    },
    read({ fd, most, at }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      const { entry } = file;
      const from = at ?? file.position;
      switch (entry.kind) {
        case 'folder':
          return errors.isFolder;
        case 'pipe': {
          if (at !== null) return errors.notSeekable;
          if (entry.from === entry.to && entry.writers > 0) return { waitsFor: pipeKey(entry) };
          const data = readPipe(entry, most);
          if (data.length > 0) wake(machine, pipeKey(entry));
          return { data };
        }
        case 'file':
        case 'shared': {
          const end = Math.min(entry.size, from + most);
          const data =
            from >= end ? nothing : entry.kind === 'file' ? entry.bytes.subarray(from, end) : outside.shared(entry.file, from, end);
          if (data === undefined) return { waitsFor: outsideKey };
          if (at === null) file.position += data.length;
          return { data };
        }
        case 'sink':
        case 'device':
          return { data: nothing };
      }
    },
    write({ fd, data, at }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      const { entry } = file;
      switch (entry.kind) {
        case 'folder':
          return errors.isFolder;
        case 'pipe': {
          if (!file.writes) return errors.badFile;
          // As a shell has it: who prints for somebody who has stopped reading ends quietly.
          if (entry.readers === 0) throw new Exit(done);
          const written = writePipe(room, entry, data);
          if (written === 0 && data.length > 0) return { waitsFor: pipeKey(entry) };
          wake(machine, pipeKey(entry));
          return { written };
        }
        case 'file': {
          if (entry.readOnly) return errors.badFile;
          const from = file.append || entry.outputMax !== undefined ? entry.size : (at ?? file.position);
          writeAt(room, entry, data, from);
          if (at === null) file.position = from + data.length;
          return { written: data.length };
        }
        case 'sink':
          if (entry.told) outside.told(process, data);
          return { written: data.length };
        case 'shared':
        case 'device':
          return errors.badFile;
      }
    },
    seek({ fd, by, from }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      if (file.entry.kind === 'pipe') return errors.notSeekable;
      const position = by + (from === 'start' ? 0 : from === 'here' ? file.position : statOf(file.entry).size);
      if (position < 0) return errors.invalid;
      file.position = position;
      return { position };
    },
    resize({ fd, size, atLeast }) {
      const entry = open[fd]?.entry;
      if (entry === undefined) return errors.badFile;
      if (entry.kind !== 'file' || entry.readOnly) return errors.invalid;
      if (!atLeast || size > entry.size) resize(room, entry, size);
      return done;
    },
    append({ fd, on }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      file.append = on;
      return done;
    },
    describe({ fd }) {
      const file = open[fd];
      return file === undefined
        ? errors.badFile
        : { ...statOf(file.entry), append: file.append, terminal: fd === 1 && outside.terminal === true };
    },
    list({ fd, from, most }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      const { entry } = file;
      if (entry.kind !== 'folder') return errors.notFolder;
      if (from === 0) file.listed = [...entry.entries.keys()];
      const entries = file.listed.slice(from, from + most).map((name) => {
        const { id, folder } = statOf(entry.entries.get(name) ?? entry);
        return { name, id, folder };
      });
      return { entries };
    },
    stat({ path }) {
      const entry = find(machine, open, path);
      return typeof entry === 'number' ? entry : statOf(entry);
    },
    makeFolder({ path }) {
      const entry = entryAt(root, path);
      if (typeof entry !== 'number') return errors.exists;
      const place = placeOf(root, path);
      if (typeof place === 'number') return place;
      place.folder.entries.set(place.name, { kind: 'folder', id: machine.nextId++, entries: new Map() });
      return done;
    },
    remove({ path, folder }) {
      const entry = entryAt(root, path);
      const place = placeOf(root, path);
      if (typeof entry === 'number') return entry;
      if (typeof place === 'number') return place;
      if (entry.kind !== 'folder' && folder) return errors.notFolder;
      if (entry.kind === 'folder' && !folder) return errors.isFolder;
      if (entry.kind === 'folder' && entry.entries.size > 0) return errors.notEmpty;
      place.folder.entries.delete(place.name);
      release(room, entry);
      return done;
    },
    rename({ path, to }) {
      const entry = entryAt(root, path);
      const from = placeOf(root, path);
      const place = placeOf(root, to);
      if (typeof entry === 'number') return entry;
      if (typeof from === 'number') return from;
      if (typeof place === 'number') return place;
      const before = place.folder.entries.get(place.name);
      if (before === entry) return done;
      if (entry === root || `${to}/`.startsWith(`${path}/`)) return errors.invalid;
      if (before?.kind === 'folder') {
        if (entry.kind !== 'folder') return errors.isFolder;
        if (before.entries.size > 0) return errors.notEmpty;
      } else if (before !== undefined) {
        if (entry.kind === 'folder') return errors.notFolder;
        release(room, before);
      }
      from.folder.entries.delete(from.name);
      place.folder.entries.set(place.name, entry);
      return done;
    },
    clock: () => ({ now: now() }),
    sleep({ until }) {
      const ahead = until - now();
      if (ahead <= 0n || thread.woken === 'late') return done;
      if (machine.sideBySide) return { waitsFor: `sleep ${thread.id}`, until };
      // Nothing else happens before it ends, so it goes on at once, at the time it waits for.
      machine.slept += ahead;
      return done;
    },
    random({ bytes }) {
      const data = new Uint8Array(bytes);
      for (let i = 0; i < bytes; i++) data[i] = Math.floor(outside.random() * 256);
      return { data };
    },
    yield: () => (thread.woken === undefined && machine.ready.length > 0 && machine.sideBySide ? { waitsFor: turnKey } : done),
    startThread: ({ argument }) => ({ thread: addThread(machine, process, 'wasi_thread_start', [argument]).id }),
    wait({ address, expected, until }) {
      if (thread.woken !== undefined) return { end: thread.woken === 'late' ? waitEnds.late : waitEnds.woken };
      if (!expected) return { end: waitEnds.changed };
      return { waitsFor: addressKey(process, address), ...(until !== undefined && { until }) };
    },
    notify: ({ address, most }) => ({ woken: wake(machine, addressKey(process, address), most) }),
  };
  return <Op extends Operation>(call: Call<Op>) => (operations[call.op] as (call: Call<Op>) => Answer<Op>)(call);
}
