// Builds the machine that runs a command line on one item: its files, processes, pipes and
// redirections.
import type { CommandLine } from '../../web/data/values/wasi/command-line-parser.ts';
import type { Interceptors } from '../machine/interceptor-types.ts';
import { layered } from '../machine/syscall-layers.ts';
import { errors, type Syscall, type SyscallHandler } from '../machine/syscall-types.ts';
import { entryAt, absolutePath, datedAt } from '../machine/file-system.ts';
import { openAt } from '../machine/directory-syscalls.ts';
import {
  addEntry,
  addFolder,
  addProcess,
  makeMachine,
  newFile,
  newPipe,
  openEntry,
  standardError,
  type Machine,
  type MachineOptions,
  type OpenFile,
  type Process,
} from '../machine/machine-state.ts';
import { mountLowerLayer, type LowerLayer } from '../machine/overlay-entries.ts';
import type { CommandInput } from './command-input.ts';
import { ProgramError, resultFolder, sharingHint } from './command-result.ts';

/** A shared file of the job. */
export interface SharedData {
  readonly path: string;
  /** Index in the job's list of shared files. */
  readonly file: number;
  readonly bytes: number;
  readonly modified?: number | undefined;
}

interface CommandMachineOptions extends MachineOptions {
  readonly lower?: LowerLayer | undefined;
  readonly interceptors?: Interceptors | undefined;
  readonly timeZone?: string | undefined;
}

/** The capacity of a pipe between programs that run concurrently. */
const pipeBytes = 64 * 1024;

/** @throws ProgramError if a file that the command line names cannot be opened */
export function machineFor(
  line: CommandLine,
  { commands, stdin, files, dates, from, to }: CommandInput,
  shared: readonly SharedData[],
  { lower, interceptors, timeZone = 'UTC', ...options }: CommandMachineOptions,
): Machine {
  const machine = makeMachine(options);
  addFolder(machine, resultFolder);
  for (const { path, file, bytes: size, modified } of shared) {
    const id = machine.nextId++;
    addEntry(machine, `/${path}`, { kind: 'shared', id, file, size, ...datedAt(modified) });
  }
  if (lower !== undefined) mountLowerLayer(machine.root, lower);
  for (const [name, bytes] of files) {
    const [other, date] = [entryAt(machine.root, `/${name}`), datedAt(dates?.get(name))];
    // The user may share the folder that holds the item's file. Like rsync, go by size and date.
    const isSame =
      typeof other === 'object' &&
      other.kind === 'shared' &&
      other.size === bytes.length &&
      other.times !== undefined &&
      other.times.modified === date.times?.modified;
    if (typeof other !== 'number' && !isSame)
      throw new ProgramError(
        'Error',
        `The item's file "${name}" has the same name as a shared file or folder. Rename one of them.`,
      );
    const file = { ...newFile(machine, bytes), ...date, ...(machine.watch && { givenAs: name }) };
    addEntry(machine, `/${name}`, file);
  }
  if (machine.watch && to?.file.startsWith('out/'))
    addFolder(machine, to.file.slice(0, to.file.lastIndexOf('/')));
  // Both are opened before anything runs, as a shell does.
  const standardInput = () => openEntry(newFile(machine, stdin, true), '/dev/stdin');
  const standardOutput = () => openEntry(machine.output, '/dev/stdout', { writes: true });
  const redirect = (name: string, how: { readonly append: boolean } | null) => {
    const entry = entryAt(machine.root, absolutePath(name));
    const isStream = machine.posix && typeof entry === 'object' && entry.kind === 'device';
    return isStream
      ? [standardInput, standardOutput, standardError][entry.fd]!()
      : openedAt(machine, interceptors, name, how);
  };
  let input = from === undefined ? standardInput() : redirect(from, null);
  const target = to === undefined ? standardOutput() : redirect(to.file, to);
  for (const [position, command] of commands.entries()) {
    const pipe =
      position === commands.length - 1
        ? undefined
        : newPipe(machine, machine.sideBySide ? pipeBytes : Infinity);
    const stdout = pipe === undefined ? target : openEntry(pipe, '/dev/stdout', { writes: true });
    addProcess(machine, {
      ...command,
      // An assignment in the command line comes first, and so takes precedence.
      environment: [...command.environment, ...(timeZone === 'UTC' ? [] : [`TZ=${timeZone}`])],
      program: line.commands[position]!.program,
      stdin: input,
      stdout,
    });
    if (pipe !== undefined) input = openEntry(pipe, '/dev/stdin');
  }
  return machine;
}

/**
 * Opens the target of `<`, or with `to` that of `>` or `>>`, through the layers.
 * @throws ProgramError
 */
function openedAt(
  machine: Machine,
  interceptors: Interceptors | undefined,
  name: string,
  to: { readonly append: boolean } | null,
): OpenFile {
  const [write, append] = [to !== null, to?.append === true];
  const how = {
    folder: false,
    exclusive: false,
    create: write,
    write,
    truncate: write && !append,
    append,
  };
  const fd = write ? 1 : 0;
  const shell: Process = {
    id: 0,
    program: '',
    args: [],
    environment: [],
    open: [],
    ended: undefined,
  };
  let problem = 'is denied by a layer.';
  const open = (call: Syscall<'open'>) => {
    const file = openAt(machine, [], call);
    if (typeof file === 'number') {
      problem = messages[file] ?? 'cannot be opened.';
      return file;
    }
    shell.open[fd] = file;
    return { fd };
  };
  const host = layered(machine, shell, open as SyscallHandler, interceptors);
  if (typeof host({ op: 'open', path: absolutePath(name), ...how }) === 'number')
    throw new ProgramError(
      'Error',
      `"${name}" after "${append ? '>>' : write ? '>' : '<'}" ${problem}`,
    );
  return shell.open[fd]!;
}
const messages: Readonly<Partial<Record<number, string>>> = {
  [errors.noEntry]: `does not exist, or its folder does not. ${sharingHint}`,
  [errors.notFolder]: 'has a file in place of a folder in its path.',
  [errors.isFolder]: 'is a folder.',
  [errors.access]: 'is a shared file, which is read-only.',
};
