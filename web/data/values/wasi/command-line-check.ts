// Validates a command line against its programs and items before anything is uploaded. Used by the
// SDK (sdk/runtimes/program-check.ts), the New job page and the CLI.
import { isFile } from '../../../lib/encoding/file-values.ts';
import {
  columnsIn,
  CommandLineError,
  parseCommandLine,
  type CommandLine,
} from './command-line-parser.ts';
import { expandCommand, nameClashMessage } from './expand-command.ts';
import { resolvePlaceholder, unresolvedMessage } from './placeholders.ts';
import { programError } from './program-check.ts';

/**
 * Returns an error message, or undefined if the command can run.
 * @param programs by name; null if the bytes are not available
 * @param columns of the input table, if known
 */
export function commandError(
  line: string,
  programs: Readonly<Record<string, Uint8Array | null>>,
  columns?: readonly string[],
): string | undefined {
  let command: CommandLine;
  try {
    command = parseCommandLine(line);
  } catch (error) {
    if (error instanceof CommandLineError) return error.message;
    throw error;
  }
  const names = Object.keys(programs);
  const missing = new Set(
    command.commands.map(({ program }) => program).filter((program) => !names.includes(program)),
  );
  if (missing.size > 0) {
    const available =
      names.length === 0
        ? 'no program was provided'
        : `the only programs provided are: ${names.join(', ')}`;
    return `The command runs ${[...missing].map((program) => `"${program.slice(0, 100)}"`).join(' and ')}, but ${available}.`;
  }
  for (const [name, bytes] of Object.entries(programs)) {
    const error = bytes === null ? undefined : programError(bytes);
    if (error !== undefined) return `${name} ${error}`;
  }
  return columns && itemsError(command, [sampleRow(columns)]);
}

/** Stands for any row of a table. */
export const sampleRow = (columns: readonly string[]): object =>
  Object.fromEntries(columns.map((column) => [column, 'item']));

/** Returns an error message if the command fits none of the items. Other misfits fail one by one. */
export function itemsError(line: CommandLine, items: readonly unknown[]): string | undefined {
  if (items.length === 0 || columnsIn(line).length === 0) return undefined;
  return items.some((item) => itemError(line, item) === undefined)
    ? undefined
    : itemError(line, items[0]);
}

function itemError(line: CommandLine, item: unknown): string | undefined {
  try {
    for (const name of columnsIn(line))
      if (resolvePlaceholder(name, item, 0).values.length === 0)
        return unresolvedMessage(name, item);
    const sizes = new Map<string, number>();
    for (const { name, content } of expandCommand(line, item, 0).files) {
      const size = isFile(content) ? content.size : content.length;
      if ((sizes.get(name) ?? size) !== size) return nameClashMessage(name);
      sizes.set(name, size);
    }
    return undefined;
  } catch (error) {
    // The upload explains a value that cannot be sent, such as a circular one.
    return error instanceof CommandLineError ? error.message : undefined;
  }
}
