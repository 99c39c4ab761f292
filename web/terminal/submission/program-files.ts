// Decides what becomes of the files of a compiled program's item. Redirected output is saved where
// a shell would save it. The item fails if it missed a file that is here, or would lose one.
import { appendFile, mkdir, realpath, writeFile } from 'node:fs/promises';
import { basename, dirname, resolve } from 'node:path';
import type { Job, Result } from '../../client/api/types.ts';
import {
  asFileFailure,
  FileAccessCheck,
  splitFileAccess,
} from '../../client/node/check-file-access.ts';
import { printedOf, type ProgramOutput } from '../../data/text/program-output.ts';
import {
  CommandLineError,
  parseCommandLine,
  quoteWord,
  type CommandLine,
} from '../../data/values/wasi/command-line-parser.ts';
import {
  expandCommand,
  redirectedName,
  type ExpandedCommand,
} from '../../data/values/wasi/expand-command.ts';
import { statOf } from '../input/input-files.ts';
import { Quarantine } from '../output/quarantine.ts';
import { causeOf } from '../output/stdout-writer.ts';

const outRemedy = 'Add --out <folder> to save';

/** Where a job's commands come from. */
export interface Commands {
  readonly line: () => Promise<CommandLine | undefined>;
  readonly itemAt: (index: number) => unknown;
  /** The user has just typed them. No other command may name a file to write. */
  readonly areTyped: boolean;
}

export const typedCommands = (code: string, itemAt: Commands['itemAt']): Commands => {
  const line = parseCommandLine(code);
  return { line: async () => line, itemAt, areTyped: true };
};

export function storedCommands(job: Job): Commands {
  let line: ReturnType<Commands['line']> | undefined;
  const load = async () => {
    const { runtime, code } = await job.source();
    return runtime === 'wasi' ? parseCommandLine(code) : undefined;
  };
  return {
    line: () => (line ??= load()),
    itemAt: async (index) => (await job.inputs(index, 1))[0],
    areTyped: false,
  };
}

/** Where the results' files go: to `--out`, into the printed values, or nowhere. */
export type FileDestination = 'folder' | 'values' | 'none';

export class ProgramFiles {
  /**
   * The job must stay, because an item has failed here or might have. If only failures kept it,
   * donors would learn whether the files that they name exist.
   */
  keepsJob = false;
  /** An item has failed only because its files had nowhere to go. */
  hasUnsaved = false;
  readonly #check = new FileAccessCheck(
    (path, name) =>
      `--shared ${quoteWord(path)}${path === name && path !== '.' ? '' : `=${quoteWord(name)}`}`,
  );
  readonly #replaced = new Set<string>();

  /** `commands` is undefined for a function, and for another user's job. */
  constructor(
    private readonly commands: Commands | undefined,
    private readonly destination: FileDestination,
  ) {}

  /** Returns the result without the donor's report, or a failure. */
  async receive(result: Result): Promise<Result> {
    if ('error' in result) return result;
    const output = printedOf(result.value);
    if (output === null) return result;
    const [value, fileAccess] = splitFileAccess(result.value);
    const doubt = await this.#problemOf(result.index, fileAccess);
    const problem = doubt ?? (await this.#save(result.index, output));
    this.hasUnsaved ||= problem !== doubt;
    this.keepsJob ||= fileAccess !== undefined || problem !== undefined;
    if (problem !== undefined) return asFileFailure(result, problem);
    const saved = { stdout: output.stdout, files: {} };
    return { ...result, value: this.destination === 'none' ? saved : value };
  }

  async #problemOf(index: number, report: unknown): Promise<string | undefined> {
    if (report === undefined || (await this.commands?.line()) === undefined) return undefined;
    const local = await this.#expand(index, 'submitter');
    const words = local?.commands.flatMap(({ args, environment }) => [...environment, ...args]);
    return this.#check.problemOf(report, { words: words ?? [], files: local?.files ?? [] });
  }

  /** Says why a file would be lost, if one would. */
  async #save(index: number, { files }: ProgramOutput): Promise<string | undefined> {
    if (this.destination === 'folder' || files.length === 0) return undefined;
    const to = this.commands?.areTyped ? (await this.#expand(index, 'donor'))?.to : undefined;
    const name = to && redirectedName(to.file);
    const others = files.flatMap(([path]) => (path === name ? [] : [path]));
    if (others.length > 0 && this.destination === 'none')
      return `The command wrote ${others[0]!.slice(0, 200)}${others.length > 1 ? ` and ${others.length - 1} more` : ''}. ${outRemedy} such files.`;
    const [, file] = files.find(([path]) => path === name) ?? [];
    if (file === undefined) return undefined;
    const local = (await this.#expand(index, 'submitter'))!;
    const refusal = await this.#redirect(local, new Uint8Array(await file.arrayBuffer()));
    return this.destination === 'none' && refusal !== undefined
      ? `${local.to!.file} ${refusal}. ${outRemedy} it there.`
      : undefined;
  }

  /** Writes to the path that the user's own command names. Returns why not, if it does not. */
  async #redirect({ to, files }: ExpandedCommand, bytes: Uint8Array): Promise<string | undefined> {
    const path = await realPathOf(to!.file);
    const existing = await statOf(path);
    if ((await Promise.all(files.map((file) => realPathOf(file.path)))).includes(path))
      return 'is an input of this item, and is not replaced';
    if (this.#replaced.has(path) && !to!.append)
      return 'already holds the output of another item. ">>" would append to it';
    if (existing?.isFile() === false) return 'is not a regular file';
    const isExecutable = ((existing?.mode ?? 0) & 0o111) !== 0;
    if (isExecutable || isQuarantined(path, bytes)) return 'could be run or loaded here';
    try {
      await mkdir(dirname(path), { recursive: true });
      await (to!.append ? appendFile : writeFile)(path, bytes);
    } catch (error) {
      return `cannot be written: ${causeOf(error)}`;
    }
    this.#replaced.add(path);
    return undefined;
  }

  async #expand(index: number, side: 'donor' | 'submitter'): Promise<ExpandedCommand | undefined> {
    const line = await this.commands?.line();
    try {
      return line && expandCommand(line, await this.commands!.itemAt(index), index, side);
    } catch (error) {
      // An honest donor would have failed this item, and a stored item may be out of reach.
      if (error instanceof CommandLineError) return undefined;
      throw error;
    }
  }
}

const realPathOf = (path: string): Promise<string> => realpath(path).catch(() => resolve(path));

/** As an output that the user has named, the file's folder is itself exempt. */
const isQuarantined = (path: string, bytes: Uint8Array): boolean =>
  new Quarantine(dirname(path), process.env).applies([basename(path)], bytes);
