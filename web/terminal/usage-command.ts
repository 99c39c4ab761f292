// Implements `lull usage`: prints the usage statement for the user's jobs and calls, as a table, CSV or JSON.
import { cellOf, columnsOf, notesOf, rowTitles, usageCsv, usageJson } from '../dashboard/usage/columns.ts';
import { bytes, count } from '../dashboard/view/format.ts';
import type { Usage } from '../sdk/usage-types.ts';
import type { UsageCommand } from './commands/usage.ts';
import { exitCodes, withNet, type Surroundings } from './surroundings.ts';
import { aligned } from './text-table.ts';

const writers = { table: usageText, csv: usageCsv, json: usageJson } as const;

export function printUsage(command: UsageCommand, around: Surroundings): Promise<number> {
  return withNet(command, around, async (net) => {
    const usage = await net.usage(command.options);
    await around.stdout.write(writers[command.form](usage));
    if (!usage.complete && command.form === 'csv')
      around.stderr.write('lull: Some usage records could not be fetched, so the figures are incomplete.\n');
    return exitCodes.success;
  });
}

export function usageText(usage: Usage): string {
  const { by, rows, total, files = [] } = usage;
  if (rows.length === 0) return 'No usage has been recorded for this identity.\n';
  const columns = columnsOf(usage);
  const amounts = [...rows, { ...total, name: 'Total' }].map((row) => [row.name, ...columns.map((column) => cellOf(column, row))]);
  const byFile = files.map((file) => [file.path, count(file.opened), bytes(file.readBytes), bytes(file.writtenBytes)]);
  const blocks = [
    aligned([[rowTitles[by], ...columns.map(({ title }) => title)], ...amounts]),
    files.length === 0 ? '' : aligned([['File', 'Opened', 'Read', 'Written'], ...byFile]),
    notesOf(usage).join('\n'),
  ];
  return `${blocks.filter((block) => block !== '').join('\n\n')}\n`;
}
