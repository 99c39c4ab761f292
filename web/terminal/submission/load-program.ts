// Loads a job's program (a module with its imports, a Python file, or a command line with its
// executables) and its shared files.
import { readFile } from 'node:fs/promises';
import { basename, delimiter, join, resolve } from 'node:path';
import {
  defaultRuntime,
  descriptorOf,
  runtimeOfFile,
  takesOption,
  takesSource,
  type Runtime,
  type SourceRuntime,
} from '../../client/api/runtimes.ts';
import { commandError } from '../../data/values/wasi/command-line-check.ts';
import {
  CommandLineError,
  parseCommandLine,
  withProgramNames,
} from '../../data/values/wasi/command-line-parser.ts';
import { bundleModule, type BundledModule } from '../../client/node/bundler/bundle-module.ts';
import { UsageError } from '../commands/definition.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { openSharedFiles, type SharingTerminal } from './shared-flag.ts';
import type { PythonProgram, Workspace } from './local-python.ts';
import { pythonImportsOf } from './python-job-dependencies.ts';
import { throwReadError, pathExists, readTextFile, type InputFiles } from '../input/input-files.ts';

export interface JobProgram extends PythonProgram {
  readonly runtime: Runtime;
  readonly reduce: string | undefined;
  readonly shared: Readonly<Record<string, File>>;
  readonly programs: Readonly<Record<string, File>>;
  readonly places: StackMapper;
}

/** Maps positions in the job's code to the user's source files. */
export interface StackMapper {
  /** Rewrites a stack trace from the sandbox. */
  readonly mapStack: (stack: string) => string;
  /** The source location at which the error was thrown. */
  throwSite(stack: string): string | undefined;
}

/** @throws UsageError for every problem that can be detected before submitting */
export async function loadProgram(
  command: Pick<
    SubmitCommand,
    'kind' | 'code' | 'exportName' | 'reduce' | 'shared' | 'packages' | 'programs'
  > & {
    readonly workspace?: Workspace | undefined;
  },
  files: InputFiles,
  context: SharingTerminal,
  isApp = false,
): Promise<JobProgram> {
  const { workspace, exportName } = command;
  const shared = await openSharedFiles(command.shared, workspace?.files, files, context);
  const runtime = command.kind === 'run' ? 'wasi' : (runtimeOfFile(command.code) ?? defaultRuntime);
  if (command.packages.length > 0 && !takesOption(runtime, 'packages'))
    throw new UsageError(
      '--package works only with Python jobs: lull map job.py --package numpy.whl',
    );
  if (command.programs.length > 0 && !takesOption(runtime, 'programs'))
    throw new UsageError('--program works only with compiled programs, as in "lull run".');
  if (exportName !== undefined && runtime !== 'js')
    throw new UsageError('--export works only with JavaScript modules.');
  if (!takesSource(runtime)) {
    const { line, programs } = await resolvePrograms(
      command.code,
      command.programs,
      context.env['PATH'] ?? '',
      files,
    );
    return {
      runtime,
      code: line,
      reduce: await loadReduceStep(command.reduce, runtime),
      shared,
      packages: [],
      programs,
      places: noStackMapping,
    };
  }
  const loading = readers[runtime](command.code, isApp ? undefined : { shared, exportName });
  const [{ code, places, assets = {} }, reduce] = await Promise.all([
    loading,
    loadReduceStep(command.reduce, runtime),
  ]);
  for (const [path, file] of Object.entries(assets))
    shared[path] = typeof file === 'string' ? await files.add(file) : file;
  const packages: File[] = [];
  const acceptedVersions = command.packages.filter((entry) => /^[\w.-]+ *[=~>]=/.test(entry));
  for (const wheel of command.packages)
    if (!acceptedVersions.includes(wheel)) packages.push(await files.add(wheel));
  const program = { runtime, code, reduce, shared, packages, programs: {}, places };
  if (runtime !== 'python') return program;
  const sent = await pythonImportsOf(command.code, code, reduce ?? '', shared, files);
  return {
    ...program,
    code: sent.code + (workspace?.code ?? ''),
    shared: { ...shared, ...sent.files },
    libraries: sent.libraries,
    acceptedVersions,
  };
}

type Reader = (
  file: string,
  job?: { readonly shared: JobProgram['shared']; readonly exportName: string | undefined },
) => Promise<Pick<JobProgram, 'code' | 'places'> & Partial<Pick<BundledModule, 'assets'>>>;

/** The arguments of this process are Lull's, and not the module's. */
const withoutArguments = { programArguments: [] };

const readers: Readonly<Record<SourceRuntime, Reader>> = {
  js: async (file, job) => {
    const module = await bundleModule(file, await readTextFile(file), {
      ...job,
      ...withoutArguments,
    });
    return {
      code: job ? module.jobCode() : module.code,
      places: moduleStackMapper(module),
      assets: module.assets,
    };
  },
  python: async (file) => ({ code: await readTextFile(file), places: pythonStackMapper(file) }),
};

async function loadReduceStep(
  file: string | undefined,
  runtime: Runtime,
): Promise<string | undefined> {
  if (file === undefined) return undefined;
  const { reducesIn } = descriptorOf(runtime);
  const { label, extensions } = descriptorOf(reducesIn);
  // A file of the default runtime may have any name.
  if (reducesIn !== defaultRuntime && runtimeOfFile(file) !== reducesIn)
    throw new UsageError(
      `The reduce step of a ${descriptorOf(runtime).label} job must be ${label} too: --reduce sum${extensions[0]}`,
    );
  return (await readers[reducesIn](file)).code;
}

const noStackMapping: StackMapper = { mapStack: (stack) => stack, throwSite: () => undefined };

const moduleStackMapper = ({ mapStack }: BundledModule): StackMapper => ({
  mapStack,
  // The bundler's own code has no source, so its caller is shown.
  throwSite: (stack) =>
    stack
      .match(/\bcode:\d+:\d+/g)
      ?.map(mapStack)
      .find((place) => !place.startsWith('code:')),
});

/** Python lists the innermost frame last. */
const pythonStackMapper = (file: string): StackMapper => ({
  mapStack: (stack) => stack.replaceAll('File "job.py"', () => `File "${basename(file)}"`),
  throwSite: (stack) => {
    const line = [...stack.matchAll(/File "job\.py", line (\d+)/g)].at(-1)?.[1];
    return line && `${basename(file)}:${line}`;
  },
});

export const loadModule = async (file: string): Promise<BundledModule> =>
  bundleModule(file, await readTextFile(file), withoutArguments);

/**
 * Finds the programs of a command line as a shell would, with or without .wasm, unless --program
 * gives their paths.
 */
async function resolvePrograms(
  raw: string,
  programFlags: readonly string[],
  path: string,
  files: InputFiles,
) {
  const places: Record<string, string> = {};
  for (const text of programFlags) {
    const [, name = basename(text, '.wasm'), file = text] = /^([^=/]+)=(.+)$/.exec(text) ?? [];
    places[name] = file;
  }
  const missing: string[] = [];
  for (const called of programsIn(raw)) {
    if (Object.hasOwn(places, called)) continue;
    // In the sandbox a program has a name but no folder.
    const name = basename(called);
    const found = await findProgram(
      called.includes('/') ? [''] : ['', ...path.split(delimiter)],
      called,
    );
    if (found === undefined) missing.push(called);
    else if (Object.hasOwn(places, name) && resolve(places[name]!) !== resolve(found))
      throw new UsageError(
        `Two programs are named ${name}. Rename one with --program other=${found}, and use that name in the command.`,
      );
    else places[name] = found;
  }
  if (missing.length > 0) {
    const files = missing.map((called) => called.replace(/(\.wasm)?$/, '.wasm')).join(' or ');
    const options = missing
      .map((called) => `--program ${basename(called)}=path/to/it.wasm`)
      .join(' ');
    throw new UsageError(
      `Cannot find ${files} in the working folder or on the PATH. Specify the location: ${options}`,
    );
  }
  const line = withProgramNames(raw, (called) =>
    Object.hasOwn(places, called) ? called : basename(called),
  );
  const bytes: Record<string, Uint8Array> = {};
  for (const [name, file] of Object.entries(places))
    bytes[name] = await readFile(file).catch((error: unknown) => throwReadError(error, file));
  const error = commandError(line, bytes);
  if (error !== undefined) throw new UsageError(error);
  const programs: Record<string, File> = {};
  for (const [name, file] of Object.entries(places)) programs[name] = await files.add(file);
  return { line, programs };
}

/** @throws UsageError if the command line is invalid */
function programsIn(line: string): Set<string> {
  try {
    return new Set(parseCommandLine(line).commands.map(({ program }) => program));
  } catch (error) {
    throw error instanceof CommandLineError ? new UsageError(error.message) : error;
  }
}

async function findProgram(folders: readonly string[], name: string): Promise<string | undefined> {
  for (const folder of folders)
    for (const file of name.endsWith('.wasm')
      ? [name]
      : [`${name}.wasm`, ...(name.includes('/') ? [name] : [])])
      if (await pathExists(join(folder, file))) return join(folder, file);
  return undefined;
}
