// Implements `lull usage`: prints the usage statement for the user's jobs and calls, as a table,
// CSV or JSON.
import {
  formatUsageCell,
  usageColumnsOf,
  usageDoubtsOf,
  usageNotesOf,
  usageRowTitles,
  usageCsv,
  usageJson,
} from '../../client/api/statement-format.ts';
import { bytes, count } from '../../data/text/format.ts';
import type { Usage } from '../../client/api/usage-types.ts';
import type { UsageCommand } from '../commands/usage.ts';
import { exitCodes, withNet, type CommandContext } from '../command-context.ts';
import { formatColumns } from '../output/text-table.ts';

const writers = { table: usageText, csv: usageCsv, json: usageJson } as const;

export function printUsage(command: UsageCommand, context: CommandContext): Promise<number> {
  return withNet(command, context, async (net) => {
    const usage = await net.usage(command.options);
    await context.stdout.write(writers[command.form](usage));
    if (!usage.complete && command.form === 'csv')
      context.stderr.write(
        'lull: Some usage records could not be fetched, so the figures are incomplete.\n',
      );
    if (command.form === 'csv')
      for (const note of usageDoubtsOf(usage)) context.stderr.write(`lull: ${note}\n`);
    return exitCodes.success;
  });
}

function usageText(usage: Usage): string {
  const { by, rows, total, files = [] } = usage;
  if (rows.length === 0)
    return usage.complete && !usage.outdated
      ? 'No usage has been recorded for this identity.\n'
      : 'No peer with these figures is responding.\n';
  const columns = usageColumnsOf(usage);
  // The chosen names come last, because scripts select columns by position.
  const hasNames = rows.some(({ displayName }) => displayName !== undefined);
  const amounts = [...rows, { ...total, name: 'Total', displayName: '' }].map((row) => [
    row.name,
    ...columns.map((column) => formatUsageCell(column, row)),
    ...(hasNames ? [row.displayName ?? ''] : []),
  ]);
  const head = [
    usageRowTitles[by],
    ...columns.map(({ title }) => title),
    ...(hasNames ? ['Chosen name'] : []),
  ];
  const byFile = files.map((file) => [
    file.path,
    count(file.opened),
    bytes(file.readBytes),
    bytes(file.writtenBytes),
  ]);
  const blocks = [
    formatColumns([head, ...amounts]),
    files.length === 0 ? '' : formatColumns([['File', 'Opened', 'Read', 'Written'], ...byFile]),
    usageNotesOf(usage).join('\n'),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}
