// Builds an item's result or error from a finished command line.
import { errorMessageCharsMax } from '../../web/protocol/sandbox/frame-messages.ts';
import { describeOversize, itemBytesMaxOf } from '../../web/protocol/jobs/item-size.ts';
import type { FileAccess } from '../../web/data/values/wasi/file-access.ts';
import { fileAccessOf } from '../machine/file-watch.ts';
import { contentOf, entryAt, type Folder, type MemoryFile } from '../machine/file-system.ts';
import { encodeRecording } from '../machine/layer-state.ts';
import { filesBelow, type Machine, type Process } from '../machine/machine-state.ts';
import { resolveIn } from '../machine/path-resolution.ts';
import type { StderrBuffer } from './stderr-buffer.ts';

export interface CommandResult {
  /** Bytes if the output is not valid UTF-8. */
  readonly stdout: string | Uint8Array;
  /** The files that the programs wrote, by their paths from `out` or else from the root. */
  readonly files: Readonly<Record<string, File>>;
  readonly exitCode: 0;
  readonly fileAccess?: FileAccess;
}

/**
 * The error of an item whose program failed. It has no stack, because the engine's frames would not
 * help.
 */
export class ProgramError extends Error {
  override readonly stack = '';
  constructor(
    override readonly name: string,
    message: string,
  ) {
    super(message);
  }
}

export const resultFolder = '/out';
export const sharingHint = "Donors have only the item's files, and those in --shared or shared.";
/** The result file that holds the output of the `record` layer. */
const recordingName = 'recording';
/** What any program may print. Saved states contain it and are compared, so it must not change. */
export const outputMax = 16 * 1024 * 1024 - 64 * 1024;
const decoder = new TextDecoder();
const strict = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });

export function errorOf(
  machine: Machine,
  process: Process,
  stderr: StderrBuffer,
  memoryMiB: number,
): ProgramError {
  const { exitCode, reason, memoryBytes } = process.ended!;
  const { length } = machine.processes;
  const name =
    length === 1
      ? ''
      : `${process.program}, program ${machine.processes.indexOf(process) + 1} of ${length}: `;
  const ofMemory =
    memoryBytes > (memoryMiB / 2) * 2 ** 20
      ? `Its memory had grown to ${mebibytes(memoryBytes)} of the ${memoryMiB} MiB allowed by limits.memoryMiB.`
      : '';
  // Programs probe for many files, so only one that the command names is a likely cause.
  const named = process.args.slice(1).map((arg) => `/${arg}`.replace('=', '/'));
  const missed = [...(machine.watch?.missing ?? [])];
  const file = missed.find((path) => named.some((arg) => arg.endsWith(`/${path}`)));
  const folder = missed.find((path) => named.some((arg) => arg.includes(`/${path}/`)));
  const ofFile =
    file !== undefined
      ? `It did not find ${file.slice(-200)}. ${sharingHint}`
      : folder !== undefined
        ? `Donors have no folder ${folder.slice(-200)}. Write to the folder "out" instead.`
        : '';
  const end = [reason, ofMemory, ofFile].filter((part) => part !== '').join(' ');
  const output =
    stderr.end(errorMessageCharsMax - name.length - end.length - 1) ||
    (reason === '' ? endOf(machine.output) : '');
  return new ProgramError(
    exitCode === null ? 'Stopped' : `Exit code ${exitCode}`,
    name + `${output}\n${end}`.trim(),
  );
}

/**
 * A program that wrote nothing to standard error may have reported its failure on standard output.
 */
const endOf = (output: MemoryFile) =>
  decoder.decode(contentOf(output).slice(-errorMessageCharsMax / 4)).trim() ||
  'The program printed no error message.';

/** @throws ProgramError if the output exceeds the size limit of a result */
export function resultOf(machine: Machine): CommandResult {
  const { root, room, output, posix, watch } = machine;
  const { recording } = machine.memory;
  const files = posix
    ? outputFiles(root, resultFolder)
    : filesBelow(entryAt(root, resultFolder) as Folder);
  if (watch !== undefined) {
    const inResultFolder = new Set(files.map(([path]) => path));
    for (const file of filesLeft(machine, root)) {
      if (inResultFolder.has(file[0]))
        throw new ProgramError(
          'Error',
          `The command wrote both "${file[0]}" and "out/${file[0]}", which have one name in the result. Rename one of them.`,
        );
      files.push(file);
    }
  }
  const bytes = files.reduce((sum, [, { size }]) => sum + size, output.size);
  const bytesMax = itemBytesMaxOf({ memoryMiB: room.max / 2 ** 20 });
  if (bytes > bytesMax)
    throw new ProgramError(
      'Stopped',
      `The output and the written files total ${describeOversize(bytes, bytesMax)}.`,
    );
  const named = files.map(
    ([path, file]) =>
      [
        path,
        new File([contentOf(file) as Uint8Array<ArrayBuffer>], path.split('/').at(-1)!),
      ] as const,
  );
  if (recording.length > 0)
    named.push([recordingName, new File([encodeRecording(recording)], recordingName)]);
  const fileAccess = fileAccessOf(machine);
  return {
    stdout: textIn(contentOf(output)),
    files: Object.fromEntries(named),
    exitCode: 0,
    ...(fileAccess && { fileAccess }),
  };
}

/** The new and the changed files outside `out`. A link counts as a copy of the file it leads to. */
function* filesLeft(
  machine: Machine,
  folder: Folder,
  before = '',
): Generator<[string, MemoryFile]> {
  for (const [name, entry] of folder.entries) {
    const path = before + name;
    if (entry.kind === 'folder') {
      if (`/${path}` !== resultFolder) yield* filesLeft(machine, entry, `${path}/`);
      continue;
    }
    const file = entry.kind === 'symlink' ? resolveIn(machine.root, path) : entry;
    const isWritten = typeof file === 'object' && file.kind === 'file' && file.givenAs !== path;
    if (isWritten && !isScratch(machine, path)) yield [path, file];
  }
}

/** A file in `tmp` is an output only if an argument, such as `/tmp/tree`, is the start of its path. */
const isScratch = ({ processes }: Machine, path: string): boolean =>
  path.startsWith('tmp/') &&
  !processes
    .flatMap(({ args }) => args.flatMap((arg) => /\btmp(?:\/.*)?$/.exec(arg) ?? []))
    .some((start) => path.startsWith(start));

/**
 * A symbolic link is returned as a copy of its target.
 * @throws ProgramError for anything that a result cannot hold
 */
function outputFiles(root: Folder, path: string): [path: string, file: MemoryFile][] {
  const entry = entryAt(root, path);
  if (typeof entry === 'number') return [];
  if (entry.kind === 'folder')
    return [...entry.entries.keys()].flatMap((name) => outputFiles(root, `${path}/${name}`));
  if (path === resultFolder)
    throw new ProgramError(
      'Error',
      'The program replaced the folder "out". Write result files into that folder.',
    );
  const target = entry.kind === 'symlink' ? resolveIn(root, path) : entry;
  if (typeof target === 'object' && target.kind === 'file')
    return [[path.slice(resultFolder.length + 1), target]];
  throw new ProgramError(
    'Error',
    `"${path.slice(1)}" cannot be returned: it is a shared file, a device, a broken link or a link to a folder. Write a copy instead.`,
  );
}

function textIn(bytes: Uint8Array): string | Uint8Array {
  try {
    return strict.decode(bytes);
  } catch {
    return bytes.slice();
  }
}

const mebibytes = (bytes: number) =>
  (bytes / 2 ** 20).toLocaleString('en', { maximumFractionDigits: 1 });
