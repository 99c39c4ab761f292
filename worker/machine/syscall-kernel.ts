// Implements the system calls: files, pipes, time, randomness and threads. All state is in
// `Machine`; a call that would block returns `Blocked`.
import {
  done,
  errors,
  Stopped,
  Exit,
  waitEnds,
  type SyscallResult,
  type Syscall,
  type Handlers,
  type SyscallHandler,
  type Operation,
} from './syscall-types.ts';
import { directoryOperations, openAt } from './directory-syscalls.ts';
import { readPipe, resize, writeAt, writePipe } from './file-system.ts';
import {
  addThread,
  close,
  machineTime,
  pipeKey,
  skipTime,
  wake,
  type Machine,
  type MachineHost,
  type Process,
  type Thread,
} from './machine-state.ts';
import { statOf, touch } from './file-stat.ts';

/** The wait key of a thread that needs bytes of a shared file that are not fetched yet. */
export const sharedFileKey = 'outside';
/** The wait key of a thread that yields. */
export const yieldKey = 'turn';
const addressKey = ({ id }: Process, address: number) => `address ${id} ${address}`;
const nothing = new Uint8Array(0);
const openFilesMax = 16_384;

/** The system call handler for one thread. */
export function kernel(
  machine: Machine,
  process: Process,
  thread: Thread,
  outside: MachineHost,
): SyscallHandler {
  const { room, posix } = machine;
  const { clock } = outside;
  const { open } = process;
  const now = () => machineTime(machine, outside);
  const closed = (fd: number): number => {
    const file = open[fd];
    if (file === undefined) return errors.badFile;
    open[fd] = undefined;
    close(machine, file);
    return done;
  };

  const operations: Handlers = {
    ...directoryOperations(machine, process, clock),
    open(call) {
      let fd = open.indexOf(undefined, posix ? 0 : 3);
      if (fd < 0) fd = open.length;
      if (posix && fd >= openFilesMax) return errors.tooManyOpenFiles;
      const file = openAt(machine, open, call, clock);
      // A program that ignores this error would lose its output. With `r+`, it may only read.
      if (file === errors.access && machine.watch && (call.append || call.truncate))
        throw new Stopped(
          `The program writes to the shared file ${call.path.slice(1).slice(-200)}, which is read-only. Stop sharing it, or make the program write to the folder "out".`,
        );
      if (typeof file === 'number') return file;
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
          if (entry.kind === 'file') outside.onRead?.(entry);
          const end = Math.min(entry.size, from + most);
          const data =
            from >= end
              ? nothing
              : entry.kind === 'file'
                ? entry.bytes.subarray(from, end)
                : outside.shared(entry.file, from, end);
          if (data === undefined) return { waitsFor: sharedFileKey };
          if (at === null) file.position += data.length;
          return { data };
        }
        case 'source':
          return { data: new Uint8Array(most) };
        case 'sink':
        case 'symlink':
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
          // As in a shell, a program that writes to a pipe without readers exits quietly.
          if (entry.readers === 0) throw new Exit(done);
          const written = writePipe(room, entry, data);
          if (written === 0 && data.length > 0) return { waitsFor: pipeKey(entry) };
          wake(machine, pipeKey(entry));
          return { written };
        }
        case 'file': {
          if (entry.readOnly) return errors.badFile;
          const from =
            file.append || entry.outputMax !== undefined ? entry.size : (at ?? file.position);
          writeAt(room, entry, data, from);
          if (entry !== machine.output) touch(entry, clock);
          if (at === null) file.position = from + data.length;
          return { written: data.length };
        }
        case 'sink':
          if (entry.told) outside.told(process, data);
          return { written: data.length };
        case 'source':
          return entry.device === 'full' ? errors.noSpace : { written: data.length };
        case 'shared':
        case 'symlink':
        case 'device':
          return errors.badFile;
      }
    },
    seek({ fd, by, from }) {
      const file = open[fd];
      if (file === undefined) return errors.badFile;
      if (file.entry.kind === 'pipe') return errors.notSeekable;
      const position =
        by +
        (from === 'start'
          ? 0
          : from === 'here'
            ? file.position
            : statOf(machine, file.entry, clock).size);
      if (position < 0 || (posix && !Number.isSafeInteger(position))) return errors.invalid;
      file.position = position;
      return { position };
    },
    resize({ fd, size, atLeast }) {
      const entry = open[fd]?.entry;
      if (entry === undefined) return errors.badFile;
      if (entry.kind !== 'file' || entry.readOnly) return errors.invalid;
      if (!atLeast || size > entry.size) resize(room, entry, size);
      touch(entry, clock);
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
        : {
            ...statOf(machine, file.entry, clock),
            append: file.append,
            terminal: fd === 1 && outside.terminal === true,
          };
    },
    clock: ({ name }) => ({ now: clock && name ? clock.read(name) : now() }),
    deadline: ({ name, time }) => ({ until: time - (clock?.offset(name) ?? 0n) }),
    sleep({ until }) {
      const ahead = until - now();
      if (ahead <= 0n || thread.woken === 'late') return done;
      if (machine.sideBySide) return { waitsFor: `sleep ${thread.id}`, until };
      // Nothing else can run meanwhile, so skip to the deadline.
      skipTime(machine, outside, ahead);
      return done;
    },
    random({ bytes }) {
      const data = new Uint8Array(bytes);
      for (let i = 0; i < bytes; i++) data[i] = Math.floor(outside.random() * 256);
      return { data };
    },
    yield: () =>
      thread.woken === undefined && machine.ready.length > 0 && machine.sideBySide
        ? { waitsFor: yieldKey }
        : done,
    startThread: ({ argument }) => ({
      thread: addThread(machine, process, 'wasi_thread_start', [argument]).id,
    }),
    wait({ address, expected, until }) {
      if (thread.woken !== undefined)
        return { end: thread.woken === 'late' ? waitEnds.late : waitEnds.woken };
      if (!expected) return { end: waitEnds.changed };
      return { waitsFor: addressKey(process, address), ...(until !== undefined && { until }) };
    },
    notify: ({ address, most }) => ({ woken: wake(machine, addressKey(process, address), most) }),
  };
  return <Op extends Operation>(call: Syscall<Op>) =>
    (operations[call.op] as (call: Syscall<Op>) => SyscallResult<Op>)(call);
}
