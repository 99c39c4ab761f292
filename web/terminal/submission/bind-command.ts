// Checks the command of `lull run` against its input, and refuses it where it would silently differ
// from GNU parallel.
import { posix } from 'node:path';
import { itemsError, sampleRow } from '../../data/values/wasi/command-line-check.ts';
import {
  CommandLineError,
  parseCommandLine,
  placeholdersIn,
  withAllArguments,
  type CommandLine,
} from '../../data/values/wasi/command-line-parser.ts';
import { resolvePlaceholder } from '../../data/values/wasi/placeholders.ts';
import { UsageError } from '../commands/definition.ts';
import type { SubmitCommand } from '../commands/submit.ts';
import { refuseMisreadName } from '../input/input-files.ts';
import type { ArgumentTest, RawInputs } from '../input/item-source.ts';

/** A path in single quotes with a replacement string, as opposed to a script or a pattern. */
const quotedPlaceholder = /(?<=\s)'(?:[\w./=-]*\{(?:#|\d?[./]{1,2})?\}|\{\d\})[\w./-]*'(?=\s|$)/;

/** Returns the command line to submit. @throws UsageError if it does not fit the first items */
export async function bindCommand(
  code: string,
  { input, resume, out }: Pick<SubmitCommand, 'input' | 'resume' | 'out'>,
  first: RawInputs,
): Promise<string> {
  const items =
    'items' in first ? first.items : ['table' in first ? sampleRow(first.columns) : 'item'];
  // On donors, `{}` is the whole item, which would be the JSON of its arguments.
  const hasSeveral = 'colsep' in input || ('lists' in input && input.lists.length > 1);
  const bound = hasSeveral ? withAllArguments(code) : code;
  const line = parseCommandLine(bound);
  const error = itemsError(line, items) ?? folderError(line, items);
  if (error !== undefined) throw new UsageError(error);
  await refuseMisreadName(code);
  const [quoted] = quotedPlaceholder.exec(code) ?? [];
  if (quoted !== undefined)
    throw new UsageError(
      `${quoted} is literal text here, but not in GNU parallel. For a placeholder, use double quotes. For literal braces, write \\{ without quotes.`,
    );
  if (resume && line.to?.append === true && out === undefined)
    throw new UsageError(
      '--resume writes all output again, so ">>" would repeat it. Put ">" after the whole command, or add --out <folder>.',
    );
  return bound;
}

/** Tells which of an item's arguments the command uses, and so whose files the user has chosen. */
export function argumentsUsedBy(code: string): ArgumentTest {
  const line = parseCommandLine(code);
  // Position 0 stands for all arguments.
  const positions = placeholdersIn(line)
    .filter(({ column }) => column !== '#')
    .map(({ column }) => Number((column ?? '').replace(/[./]+$/, '')));
  return (index, count) =>
    !line.takesItem || positions.some((at) => at === 0 || at === index + 1 || at === index - count);
}

/** Donors get a file without its folder, so `{//}` is right only as the start of a path. */
function folderError({ commands }: CommandLine, items: readonly unknown[]): string | undefined {
  for (const word of commands.flatMap(({ environment, args }) => [...environment, ...args]))
    for (const [at, part] of word.entries()) {
      if (typeof part === 'string' || part.column?.endsWith('//') !== true) continue;
      const [name, next] = [part.column, word[at + 1]];
      if (typeof next === 'string' && next.startsWith('/')) continue;
      if (items.some((item) => hasFileInFolder(name, item)))
        return `{${name}} would be "." on donors, which get a file without its folder. List the folders after :::+ instead.`;
    }
  return undefined;
}

function hasFileInFolder(name: string, item: unknown): boolean {
  try {
    return resolvePlaceholder(name, item, 0).values.some(
      (value) => value instanceof File && posix.dirname(value.name) !== '.',
    );
  } catch (error) {
    // The item fails with a message of its own.
    if (error instanceof CommandLineError) return false;
    throw error;
  }
}
