// Judges and writes the files of a Python job through the user's own Python, so that the command
// line and lull.py apply the same rules.
import type { Result } from '../../client/api/types.ts';
import { asFileFailure } from '../../client/node/check-file-access.ts';
import type { CommandContext } from '../command-context.ts';
import { UsageError } from '../commands/definition.ts';
import type { InputFiles } from '../input/input-files.ts';
import { areKeptFiles, splitEffects } from '../../data/values/python/calls.ts';
import { OutputError } from '../output/stdout-writer.ts';
import {
  LocalPython,
  LocalPythonError,
  PythonRefusal,
  type PythonSession,
  type Workspace,
} from './local-python.ts';
import { parseSharedFlag } from './shared-flag.ts';

const workspaceFile = '.lull/workspace.json';

/** Has donors refuse an item that meets one of their limits. See guard_rules.py. */
export const guardDeclaration = `\n_lull_guard = {'remedy': 'Run such items in your own Python.'}\n`;

/** Those of `lull.map`. */
interface FileOptions {
  readonly outputs: readonly string[];
  readonly shared?: readonly string[];
}

export class PythonOutputs {
  #session: Promise<PythonSession> | undefined;

  /** `options` has `shared` only for a job that this process submits. */
  constructor(
    private readonly options: FileOptions,
    private readonly files: InputFiles,
    private readonly context: CommandContext,
  ) {}

  /** A job without outputs needs Python only once an item has used files. @throws UsageError */
  start(): Promise<PythonSession> {
    return (this.#session ??= this.#open());
  }

  async #open(): Promise<PythonSession> {
    const { outputs, shared: flags } = this.options;
    const roots = await Promise.all((flags ?? []).map(parseSharedFlag));
    const hasOutputs = outputs.length > 0;
    const shared = hasOutputs
      ? roots.flatMap(([path, name]) => (name === undefined ? [path] : []))
      : Object.fromEntries(roots.map(([path]) => [path, path]));
    const need = hasOutputs ? '--outputs' : 'Checking the files that the code uses';
    const python = await (await LocalPython.require(need, this.files, this.context)).start();
    try {
      await python.request({
        command: 'open-outputs',
        options: { ...(hasOutputs && { outputs }), shared },
        is_submitter: flags !== undefined,
      });
      return python;
    } catch (error) {
      await python.close();
      throw error instanceof LocalPythonError ? new UsageError(withFlags(error.message)) : error;
    }
  }

  async workspace(): Promise<Workspace> {
    return (await this.start()).request({ command: 'share', folder: await this.files.folder() });
  }

  /** Writes the item's files. Returns its bare result, or a failure. @throws OutputError */
  async save(job: string, result: Result): Promise<Result> {
    if ('error' in result) return result;
    const [value, effects] = splitEffects(result.value);
    // Kept files belong to their item, as a program's do, and so go to --out.
    if (effects === undefined || areKeptFiles(effects)) return result;
    // The stream of results reports what no flag has asked to save.
    const isUnsaved = ['written', 'stdout'].some((field) => field in Object(effects));
    if (isUnsaved && this.options.outputs.length === 0) return result;
    try {
      const python = await this.start();
      await python.request({ command: 'apply-effects', job, index: result.index, effects });
      return { ...result, value };
    } catch (error) {
      const message = withFlags((error as Error).message);
      if (!(error instanceof PythonRefusal)) throw new OutputError(message);
      return asFileFailure(result, message);
    }
  }

  async close(): Promise<void> {
    await (await this.#session?.catch(() => undefined))?.close();
  }
}

const withFlags = (message: string) =>
  message
    .replaceAll(/\b(shared|outputs)=/g, '--$1')
    .replace('pass mirror=True', 'name an output with --outputs');

/** Shared files without what a run itself changes: the list of folders in and above its outputs. */
export async function withoutOutputFolders(
  shared: Readonly<Record<string, unknown>>,
): Promise<object> {
  const file = shared[workspaceFile];
  if (!(file instanceof Blob)) return shared;
  const layout = JSON.parse(await file.text()) as { folders: string[]; outputs: string[] };
  const isWithin = (path: string, top: string) => top === '.' || `${path}/`.startsWith(`${top}/`);
  const folders = layout.folders.filter((folder) =>
    layout.outputs.every((output) => !isWithin(folder, output) && !isWithin(output, folder)),
  );
  // These only add names for the same files, and jobs of earlier releases lack them.
  const { links: _links, ignores: _ignores, ...rest } = layout as Record<string, unknown>;
  return { ...shared, [workspaceFile]: { ...rest, folders } };
}
