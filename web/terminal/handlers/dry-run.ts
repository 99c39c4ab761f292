// Implements `lull run --dry-run`: prints what donors would run, in a shell's syntax.
import { setImmediate as nextTurn } from 'node:timers/promises';
import { readUnambiguousTable } from '../../data/text/table/read-table.ts';
import { rowOf } from '../../data/values/table-row-codec.ts';
import {
  CommandLineError,
  parseCommandLine,
  quoteWord,
} from '../../data/values/wasi/command-line-parser.ts';
import { expandCommand, type ExpandedCommand } from '../../data/values/wasi/expand-command.ts';
import { exitCodes, stderrReporter, type CommandContext } from '../command-context.ts';
import type { RawInputs } from '../input/item-source.ts';
import { sanitizeForTerminal } from '../output/sanitize.ts';
import type { PreparedSubmission } from '../submission/prepare-submission.ts';

/** Returns the exit code. @throws UsageError, OutputError */
export async function printCommands(
  { spec, first, source }: PreparedSubmission,
  context: CommandContext,
): Promise<number> {
  const { stdout } = context;
  const line = parseCommandLine(spec.code as string);
  let exitCode: number = exitCodes.success;
  let index = 0;
  for (let batch = first; ; batch = await source.take(Promise.resolve())) {
    for await (const item of itemsOf(batch.inputs)) {
      try {
        const text = `${format(expandCommand(line, item, index), expandCommand(line, item, index, 'submitter'))}\n`;
        await stdout.write(stdout.isTerminal ? sanitizeForTerminal(text) : text);
      } catch (error) {
        if (!(error instanceof CommandLineError)) throw error;
        stderrReporter(context)(`Item ${index}: ${error.message}`);
        exitCode = exitCodes.failed;
      }
      index++;
      // Writes may be synchronous, and Ctrl-C needs the event loop.
      await nextTurn();
    }
    if (batch.last) return exitCode;
  }
}

async function* itemsOf(inputs: RawInputs): AsyncGenerator {
  if ('range' in inputs) for (let n = inputs.range[0]; n < inputs.range[1]; n++) yield n;
  else if ('table' in inputs) {
    const bytes = new Uint8Array(await inputs.table.arrayBuffer());
    const table = await readUnambiguousTable(bytes, inputs.options);
    for (const row of table.lines) yield rowOf(table.cellsAt(row));
  } else if (!('results' in inputs)) yield* 'items' in inputs ? inputs.items : inputs.lines;
}

/** Output is redirected on this machine, so its target is that of the second, local command. */
function format({ commands, from, stdin }: ExpandedCommand, { to }: ExpandedCommand): string {
  const stages = commands.map(({ environment, args }) => [
    ...environment.map((entry) => entry.replace(/(?<==).*/s, quoteWord)),
    ...args.map(quoteWord),
  ]);
  const input = typeof stdin === 'object' ? stdin.name : from;
  if (input !== undefined) stages[0]!.push('<', quoteWord(input));
  if (to !== undefined) stages.at(-1)!.push(to.append ? '>>' : '>', quoteWord(to.file));
  if (typeof stdin === 'string') stages.unshift(['echo', quoteWord(stdin)]);
  return stages.map((words) => words.join(' ')).join(' | ');
}
