// Opens the files of `--shared <path>[=<name>]`.
import { basename, relative, resolve } from 'node:path';
import { forEachConcurrently } from '../../lib/async/for-each-concurrently.ts';
import { findSharedFiles, type SharedRoot } from '../../client/node/shared-files.ts';
import { stderrReporter, type CommandContext } from '../command-context.ts';
import { pathExists, throwReadError, type InputFiles } from '../input/input-files.ts';

const concurrentOpensMax = 32;

export type SharingTerminal = Pick<CommandContext, 'env' | 'stderr'>;

export async function parseSharedFlag(text: string): Promise<SharedRoot> {
  const [, path = text, name] = (await pathExists(text)) ? [] : (/^(.*)=([^=]+)$/.exec(text) ?? []);
  return [path, name];
}

/**
 * `mirrored`: with `--outputs`, Python has already found the files that keep their paths.
 * @throws UsageError
 */
export async function openSharedFiles(
  flags: readonly string[],
  mirrored: Readonly<Record<string, string>> | undefined,
  files: InputFiles,
  context: SharingTerminal,
): Promise<Record<string, File>> {
  const warn = (message: string) => stderrReporter(context)(`warning: ${message}`);
  const roots: SharedRoot[] = [];
  for (const [path, name] of await Promise.all(flags.map(parseSharedFlag))) {
    if (name === undefined && mirrored !== undefined) continue;
    // Existing programs open the working folder's files below its name.
    const prefix = name === undefined && relative('', path) === '' && basename(resolve(path));
    if (prefix)
      warn(
        `donors find the working folder's files in ${prefix}/. "--shared .=." keeps their paths.`,
      );
    roots.push([path, prefix || name]);
  }
  const found = await findSharedFiles(roots, warn).catch(throwReadError);
  const sources = [...Object.entries(mirrored ?? {}), ...found];
  const shared: [string, File][] = [];
  await forEachConcurrently(
    [...sources.entries()],
    concurrentOpensMax,
    async ([at, [name, file]]) => {
      shared[at] = [name, await files.add(file)];
    },
  );
  return Object.fromEntries(shared);
}
