// Parses the flags that select how results are written.
import { UsageError, type Flags } from './definition.ts';

const formats = ['json', 'full', 'csv', 'xlsx', 'stdout'] as const;
/** Values or full results, one per line; a table; or the raw output of programs. */
export type OutputFormat = (typeof formats)[number];

export interface OutputOptions {
  readonly form: OutputFormat;
  readonly formulaGuard: boolean;
  /** The folder for the programs' output files. */
  readonly out: string | undefined;
  /** The folders and files that a Python job may write. */
  readonly outputs: readonly string[];
}

export const outputFlags = {
  '--json': 'Print one JSON value per line.',
  '--full': 'Print one result per line: { index, value | error, by, tookMs, logs }.',
  '--csv': "Print a table when the job ends: the items' columns, then the values' columns.",
  '--xlsx':
    'Print that table as a workbook, in which text stays exactly as it is. Redirect it to a file.',
  '--no-formula-guard':
    'Do not put an apostrophe before text that a spreadsheet would evaluate, such as =A1.',
  '--stdout': 'Print the raw output of compiled programs.',
  '--out <folder>': 'Save the files that programs write or change, in one subfolder per item.',
  '--outputs <path>':
    'Save what a Python job writes in this folder or file, under the same path. Repeatable.',
};

/** @throws UsageError */
export function parseOutputFormat(flags: Flags, defaultFormat: OutputFormat): OutputFormat {
  const [form = defaultFormat, other] = formats.filter((name) => flags.has(name));
  if (other !== undefined) throw new UsageError(`--${form} cannot be used with --${other}.`);
  return form;
}

export const parseOutputFlags = (flags: Flags, defaultFormat: OutputFormat): OutputOptions => ({
  form: parseOutputFormat(flags, defaultFormat),
  formulaGuard: !flags.has('no-formula-guard'),
  out: flags.last('out'),
  outputs: flags.all('outputs'),
});
