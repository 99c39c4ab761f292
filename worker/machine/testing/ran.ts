// Runs one program in a fresh machine, and returns its output as text.
import {
  addEntry,
  addFolder,
  addProcess,
  filesBelow,
  makeMachine,
  newFile,
  openEntry,
  type ExitStatus,
  type MachineOptions,
} from '../machine-state.ts';
import { contentOf, type MemoryFile } from '../file-system.ts';
import { Scheduler } from '../thread-scheduler.ts';
import type { ProgramOutput } from './node-run.ts';

const [encoder, decoder] = [new TextEncoder(), new TextDecoder()];

export interface RunOptions extends Partial<MachineOptions> {
  readonly environment?: readonly string[];
  readonly input?: string;
  /** Read-only, like all shared files. */
  readonly files?: Readonly<Record<string, string>>;
}

export function runInMachine(
  module: WebAssembly.Module,
  args: readonly string[],
  { input = '', files = {}, environment = [], ...options }: RunOptions = {},
): Omit<ProgramOutput, 'exitCode'> & Omit<ExitStatus, 'memoryBytes'> & { readonly stderr: string } {
  const machine = makeMachine({
    outputMax: 2 ** 20,
    filesMax: 2 ** 20,
    sideBySide: false,
    ...options,
  });
  const out = addFolder(machine, '/out');
  const contents = Object.values(files).map((text) => encoder.encode(text));
  for (const [file, [name, text]] of Object.entries(files).entries())
    addEntry(machine, `/${name}`, {
      kind: 'shared',
      id: machine.nextId++,
      file,
      size: encoder.encode(text).length,
    });
  const stdin = openEntry(newFile(machine, encoder.encode(input), true), '/dev/stdin');
  const stdout = openEntry(machine.output, '/dev/stdout', { writes: true });
  const process = addProcess(machine, { program: 'program', args, environment, stdin, stdout });
  let [time, draws, stderr] = [1_700_000_000_000, 0, ''];
  new Scheduler(machine, new Map([['program', { module, facts: undefined }]]), {
    now: () => time++,
    random: () => (draws++ % 256) / 256,
    told: (_, bytes) => (stderr += decoder.decode(bytes)),
    shared: (file, from, end) => contents[file]!.subarray(from, end),
  }).run();
  const { exitCode, reason } = process.ended!;
  const text = (file: MemoryFile) => decoder.decode(contentOf(file));
  return {
    exitCode,
    reason,
    stderr,
    stdout: text(machine.output),
    files: Object.fromEntries(filesBelow(out).map(([name, file]) => [name, text(file)])),
  };
}
