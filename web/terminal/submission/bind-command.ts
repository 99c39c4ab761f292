// Checks the command of `lull run` against its input, and warns where GNU parallel would differ.
import { isOutputPath, itemsError, sampleRow } from '../../data/values/wasi/command-line-check.ts';
import {
  columnsIn,
  CommandLineError,
  parseCommandLine,
  placeholdersIn,
  withAllArguments,
  type CommandLine,
} from '../../data/values/wasi/command-line-parser.ts';
import { expandCommand, type ExpandedCommand } from '../../data/values/wasi/expand-command.ts';
import { resolvePlaceholder } from '../../data/values/wasi/placeholders.ts';
import { UsageError } from '../commands/definition.ts';
import type { InputSpec } from '../commands/input-flags.ts';
import type { RawInputs } from '../input/item-source.ts';
import type { JobProgram } from './load-program.ts';
import { missingFileWarnings } from './missing-files.ts';

/** Returns the command line to submit. @throws UsageError if it fits none of the first items */
export async function bindCommand(
  { code, shared }: JobProgram,
  input: InputSpec,
  first: RawInputs,
  firstArgument: string,
  warn: (message: string) => void,
): Promise<string> {
  const items =
    'items' in first ? first.items : ['table' in first ? sampleRow(first.columns) : 'item'];
  const bound = spreadArguments(code, input, warn);
  const line = parseCommandLine(bound);
  const error = itemsError(line, items);
  if (error !== undefined) throw new UsageError(error);
  for (const name of new Set(columnsIn(line)))
    if (/^\d*\/\/$/.test(name) && items.some((item) => isFileOf(name, item)))
      warn(`{${name}} is "." for a file, because donors get it without its folder.`);
  if ('items' in first && items.some((item) => losesOutput(line, item)))
    warn('Only files in the "out" folder are returned: begin the name after ">" with out/.');
  const files = new Set((items as readonly unknown[]).filter((item) => item instanceof File));
  if (line.takesItem && new Set([...files].map(({ name }) => name)).size < files.size)
    warn('Some files have the same name, and donors get no folders. {#} tells them apart.');
  const literals = line.commands.flatMap(({ args }) => args.flat());
  if (literals.some((part) => typeof part === 'string' && /\{(?:#|\d?[./]{0,2})\}/.test(part)))
    warn(
      'In single quotes, braces are literal text. For a placeholder, use double quotes or none.',
    );
  const sample = tryExpand(line, items[0]);
  if (sample !== undefined)
    for await (const warning of missingFileWarnings(sample, firstArgument, Object.keys(shared)))
      warn(warning);
  return bound;
}

function losesOutput(line: CommandLine, item: unknown): boolean {
  const target = line.to && tryExpand(line, item)?.to;
  return target !== undefined && !isOutputPath(target.file);
}

function tryExpand(line: CommandLine, item: unknown): ExpandedCommand | undefined {
  try {
    return expandCommand(line, item, 0);
  } catch (error) {
    // The item fails with a message of its own.
    if (error instanceof CommandLineError) return undefined;
    throw error;
  }
}

/** With several arguments, `{}` is all of them in GNU parallel, but their JSON on donors. */
function spreadArguments(code: string, input: InputSpec, warn: (message: string) => void): string {
  const names = new Set(placeholdersIn(parseCommandLine(code)).map(({ column }) => column));
  const lists = 'lists' in input ? input.lists : [];
  if (!names.has(null) || (lists.length < 2 && !('colsep' in input))) return code;
  // Commands that ran in 0.1.0 keep its meaning of {}.
  const ranBefore =
    !('colsep' in input) &&
    !lists.some(({ linked }) => linked) &&
    [...names].every((name) => name === null || /^[1-9]\d*$/.test(name));
  if (!ranBefore) return withAllArguments(code);
  warn('With several lists, {} is one word of JSON. {0} is all arguments, as in GNU parallel.');
  return code;
}

const isFileOf = (name: string, item: unknown): boolean =>
  resolvePlaceholder(name, item, 0).values.some((value) => value instanceof File);
