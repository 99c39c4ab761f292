// lull usage: the statement of one's own jobs and calls, as a table, CSV or JSON.
import { cellOf, columnsOf, notesOf, rowTitles, usageCsv, usageJson } from '../dashboard/usage/columns.ts';
import { bytes, count } from '../dashboard/view/format.ts';
import type { Usage } from '../sdk/usage-types.ts';
import type { UsageCommand } from './arguments.ts';
import { identityOf, usualPlace } from './identity-file.ts';
import { exitCodes, type Surroundings } from './run.ts';

const writers = { table: usageText, csv: usageCsv, json: usageJson } as const;

export async function printUsage({ url, identityFile, options, form }: UsageCommand, around: Surroundings): Promise<number> {
  const connection = await around.connect(url, await identityOf(identityFile ?? usualPlace(around.env)));
  try {
    const usage = await connection.call('usage', options);
    await around.stdout.write(writers[form](usage));
    if (!usage.complete && form === 'csv') around.stderr.write('lull: Some readings could not be fetched.\n');
    return exitCodes.fine;
  } finally {
    await connection.close();
  }
}

export function usageText(usage: Usage): string {
  const { by, rows, total, files = [] } = usage;
  if (rows.length === 0) return 'Nothing has been counted for this identity.\n';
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

function aligned(rows: readonly (readonly string[])[]): string {
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
  const lines = rows.map((row) => row.map((cell, i) => (i === 0 ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!))).join('  '));
  // Names come from other people, and a terminal obeys control characters.
  return lines.map((line) => line.replaceAll(/\p{Cc}/gu, '?')).join('\n');
}
