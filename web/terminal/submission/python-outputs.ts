// Implements `--outputs` through the user's own Python, so that the command line and lull.py apply
// the same rules to what donors write.
import type { Result } from '../../client/api/types.ts';
import type { CommandContext } from '../command-context.ts';
import { UsageError } from '../commands/definition.ts';
import type { InputFiles } from '../input/input-files.ts';
import { splitEffects } from '../../data/values/python/calls.ts';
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

/** Those of `lull.map`. */
interface FileOptions {
  readonly outputs: readonly string[];
  readonly shared?: readonly string[];
  readonly redundancy?: unknown;
}

export class PythonOutputs {
  #hasRefused = false;

  private constructor(
    private readonly python: PythonSession,
    private readonly files: InputFiles,
  ) {}

  /** @throws UsageError */
  static async open(
    options: FileOptions,
    files: InputFiles,
    context: CommandContext,
  ): Promise<PythonOutputs> {
    const roots = await Promise.all((options.shared ?? []).map(parseSharedFlag));
    const shared = roots.flatMap(([path, name]) => (name === undefined ? [path] : []));
    const python = await (await LocalPython.require('--outputs', files, context)).start();
    try {
      await python.request({ command: 'open-outputs', options: { ...options, shared } });
      return new PythonOutputs(python, files);
    } catch (error) {
      await python.close();
      throw error instanceof LocalPythonError ? new UsageError(withFlags(error.message)) : error;
    }
  }

  async workspace(): Promise<Workspace> {
    return this.python.request({ command: 'share', folder: await this.files.folder() });
  }

  /** Writes the item's files. Returns its bare result, or a failure. @throws OutputError */
  async save(job: string, result: Result): Promise<Result> {
    if ('error' in result) return result;
    const { value: wrapped, ...details } = result;
    const [value, effects] = splitEffects(wrapped);
    // Some refusals also hold for later items.
    if (effects === undefined && !this.#hasRefused) return result;
    try {
      await this.python.request({
        command: 'apply-effects',
        job,
        index: result.index,
        effects: effects ?? {},
      });
      return { ...result, value };
    } catch (error) {
      const message = withFlags((error as Error).message);
      if (!(error instanceof PythonRefusal)) throw new OutputError(message);
      this.#hasRefused = true;
      return { ...details, error: { name: 'FileError', message, stack: '', input: undefined } };
    }
  }

  close(): Promise<void> {
    return this.python.close();
  }
}

const withFlags = (message: string) => message.replaceAll(/\b(shared|outputs)=/g, '--$1');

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
