// Validates a command line against the available programs before anything is uploaded. Used by the
// SDK (sdk/runtimes/program-check.ts), the New job page and the CLI.
import {
  columnsIn,
  CommandLineError,
  parseCommandLine,
  type CommandLine,
} from './command-line-parser.ts';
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
  const [to] = command.to?.file ?? [];
  if (typeof to === 'string' && !/^(?:\.?\/)?(?:out|dev)(?:\/|$)/.test(to))
    return `Only files in the "out" folder are returned: write to out/${to.slice(0, 100)}.`;
  const unknown = columns && columnsIn(command).find((column) => !columns.includes(column));
  return unknown === undefined ? undefined : missingColumnMessage(unknown, columns!);
}

export const missingColumnMessage = (column: string, columns: readonly string[]): string =>
  `The command uses {${column}}, but the columns are ${columns.slice(0, 20).join(', ')}. Put literal braces in single quotes.`;
