// Parses --table: summarises how the table was read, and turns each ambiguity into an error that
// names the deciding flag.
import { createReadStream } from 'node:fs';
import { blobOf } from '../../client/node/shared-files.ts';
import { separatorNames, type Separator } from '../../data/text/table/separators.ts';
import type { ColumnType, TableOptions } from '../../data/text/table/options.ts';
import { TableError } from '../../data/text/table/parse-grid.ts';
import { readUnambiguousTable, type Table } from '../../data/text/table/read-table.ts';
import { tableBytesMax, tablePartOf, tableSizeError } from '../../data/text/table/size-limit.ts';
import type { TableQuestion } from '../../data/text/table/table-question.ts';
import { UsageError } from '../commands/definition.ts';
import { statOf, throwReadError } from './input-files.ts';

/** Gives up on a file after its first chunk, and on a pipe at the limit. @throws UsageError */
export async function readTableBytes(name: string, path: string, stdin: AsyncIterable<Uint8Array>) {
  const fileSize = path === '-' ? 0 : ((await statOf(path))?.size ?? 0);
  const chunks: Uint8Array[] = [];
  let size = 0;
  try {
    for await (const chunk of path === '-' ? stdin : createReadStream(path)) {
      chunks.push(chunk as Uint8Array);
      size += chunks.at(-1)!.length;
      const tooLarge = tableSizeError(Math.max(size, fileSize), chunks[0]!);
      if (tooLarge !== undefined) throw new UsageError(`${name}: ${tooLarge}`);
      if (fileSize <= tableBytesMax) continue;
      // Only a workbook gets here, and most of it need not be read.
      const part = await tablePartOf(await blobOf(path));
      if ('message' in part) throw new UsageError(`${name}: ${part.message}`);
      return Buffer.from(await part.arrayBuffer());
    }
  } catch (error) {
    throwReadError(error, path);
  }
  return Buffer.concat(chunks);
}

/** @throws UsageError */
export async function parseTableInput(
  name: string,
  bytes: Uint8Array,
  options: TableOptions,
): Promise<Table> {
  try {
    return await readUnambiguousTable(bytes, options);
  } catch (error) {
    if (!(error instanceof TableError)) throw error;
    throw new UsageError(
      `${name}: ${error.question === undefined ? error.message : formatAmbiguity(error.question)}`,
    );
  }
}

function formatAmbiguity({ option, message, choices }: TableQuestion): string {
  const argument = (value: (typeof choices)[number]['value']) => {
    if (option === 'separator') return separatorNames[value as Separator];
    if (typeof value === 'object') return value.join(',') || 'none';
    return value === 0 ? 'none' : shellQuoted(String(value));
  };
  const flags = choices.map(
    ({ value, words }) =>
      `--${option}${value === true ? '' : ` ${argument(value)}`}${words === value ? '' : ` (${words})`}`,
  );
  return `${message} Use ${flags.join(', or ')}.`;
}

const shellQuoted = (word: string) =>
  /^[\w.,-]+$/.test(word) ? word : `'${word.replaceAll("'", String.raw`'\''`)}'`;

/** A one-line summary of how a table was parsed. */
export function formatTableSummary(name: string, { lines: rows, columns, taken }: Table): string {
  const { encoding, separator, decimal, header, skip, sheet } = taken;
  const named = (type: ColumnType) => {
    const names = columns.filter((column) => column.type === type).map((column) => column.name);
    const shown = names.slice(0, 8).join(', ');
    return names.length === 0
      ? []
      : [
          `${type === 'text' ? type : `${type}s`}: ${shown}${names.length > 8 ? ` and ${names.length - 8} more` : ''}`,
        ];
  };
  return [
    `${name} has ${rows.length.toLocaleString('en')} ${rows.length === 1 ? 'row' : 'rows'}`,
    header === 0 ? 'no header' : `header in row ${header}`,
    ...(sheet !== undefined
      ? [`sheet ${sheet}`]
      : columns.length > 1
        ? [`${separatorNames[separator]}-separated`]
        : []),
    ...(decimal === ',' ? ['decimal commas'] : []),
    ...(encoding === 'utf-8' ? [] : [`encoding ${encoding}`]),
    ...(skip !== 'none' && skip.length > 0
      ? [
          `skipped: ${skip.length === 1 ? 'row' : 'rows'} ${skip.slice(0, 8).join(', ')}${skip.length > 8 ? ' …' : ''}`,
        ]
      : []),
    ...named('number'),
    ...named('boolean'),
    ...named('text'),
  ].join('; ');
}
