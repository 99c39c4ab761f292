// Finds files that a `lull run` command would open under GNU parallel, but that donors lack.
import { dirname, join, posix } from 'node:path';
import { isOutputPath } from '../../data/values/wasi/command-line-check.ts';
import { nameClashMessage, type ExpandedCommand } from '../../data/values/wasi/expand-command.ts';
import { pathExists } from '../input/input-files.ts';

/**
 * These are no errors, because an argument may name a file by coincidence.
 * @param argument the item as the user wrote it
 */
export async function* missingFileWarnings(
  { commands, from, files }: ExpandedCommand,
  argument: string,
  shared: readonly string[],
): AsyncGenerator<string> {
  // The check at submission compares only their sizes.
  const twin = files.find(({ name }, at) => files.findIndex((file) => file.name === name) < at);
  if (twin !== undefined) yield `${nameClashMessage(twin.name)} It fails unless they are equal.`;
  const sent = [...shared, ...files.map(({ name }) => name), 'tmp'];
  const words = [...commands.flatMap(({ args }) => args.slice(1)), from ?? ''];
  for (const path of new Set(words.map((word) => word.replace(/^-[\w-]+=/, '')))) {
    const onDonor = posix.resolve('/', path).slice(1);
    const isSent = sent.some((file) => `${file}/`.startsWith(`${onDonor}/`));
    if (onDonor === '' || isSent || isOutputPath(onDonor)) continue;
    const sibling = join(dirname(argument), path);
    if (await pathExists(path))
      yield `Donors do not get ${path}. If the program reads it, add it with --shared.`;
    else if (files.length > 0 && (await pathExists(sibling)))
      yield `Donors do not get ${sibling}. If the program reads it, list such files after :::+ and use {2}.`;
    else if (path === from) yield `The command reads ${path}, but there is no such file.`;
  }
}
