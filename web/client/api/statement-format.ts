// Formats a usage statement, for the dashboard and the command line.
import { resources } from '../../protocol/usage/resource-usage.ts';
import type { Amounts, Usage, UsageRow } from './usage-types.ts';
import { csvLine } from '../../data/text/csv/write-csv.ts';
import { bytes, count, duration, formatSignificant, plural } from '../../data/text/format.ts';

interface Column {
  readonly title: string;
  readonly field: Exclude<keyof Amounts, 'otherCosts'>;
  /** For a cost in an earlier unit. */
  readonly unit?: string;
  readonly format: (amount: number) => string;
}

const allColumns: readonly Column[] = [
  { title: 'Items or calls', field: 'calls', format: count },
  { title: 'Processor', field: 'cpuMs', format: duration },
  {
    title: 'Memory over time',
    field: 'memoryMiBMs',
    format: (amount) => `${bytes((amount / 1_000) * 2 ** 20)}·s`,
  },
  { title: 'Peak memory', field: 'memoryPeakBytes', format: bytes },
  { title: 'Input', field: 'inputBytes', format: bytes },
  { title: 'Output', field: 'outputBytes', format: bytes },
  { title: 'Files opened', field: 'filesOpened', format: count },
  { title: 'Bytes read', field: 'readBytes', format: bytes },
  { title: 'Bytes written', field: 'writtenBytes', format: bytes },
  { title: 'System calls', field: 'systemCalls', format: count },
  { title: 'Processes', field: 'processes', format: count },
  { title: 'Concurrent users', field: 'users', format: count },
];

export const usageRowTitles: Readonly<Record<Usage['by'], string>> = {
  job: 'Job or app',
  donor: 'Donated by',
  submitter: 'Used by',
  team: 'Team',
  month: 'Month',
};

export const isByIdentity = (by: Usage['by']): boolean => by === 'donor' || by === 'submitter';

/**
 * The columns of the resources that were measured. The cost comes first, so that a narrow screen
 * still shows it.
 */
export function usageColumnsOf({ total, rates }: Usage): Column[] {
  const format = (cost: number) =>
    formatSignificant(cost, Math.min(21, Math.max(3, Math.floor(Math.log10(cost)) + 3)));
  const cost: Column = { title: `Cost (${rates?.unit})`, field: 'cost', format };
  const others = Object.keys(total.otherCosts ?? {})
    .toSorted()
    .map((unit) => ({ ...cost, title: `Cost (${unit})`, unit }));
  return [cost, ...others, ...allColumns].filter(({ field }) => total[field] !== null);
}

export function formatUsageCell({ field, unit, format }: Column, amounts: Amounts): string {
  const amount = unit === undefined ? amounts[field] : (amounts.otherCosts?.[unit] ?? 0);
  return amount === null ? '–' : format(amount);
}

const utcMinute = (ms: number) =>
  `${new Date(ms).toISOString().slice(0, 16).replace('T', ' ')} UTC`;

/** Footnotes: what the figures omit, and the rates. */
export function usageNotesOf(usage: Usage): string[] {
  const { total, rows, rates, complete, earlierRates = [] } = usage;
  const absent = allColumns
    .filter(({ field }) => total[field] === null)
    .map(({ title }) => title.toLowerCase());
  const hasGaps = usageColumnsOf(usage).some(({ field }) =>
    rows.some((row) => row[field] === null),
  );
  return [
    absent.length > 0 && `Not measured: ${absent.join(', ')}.`,
    hasGaps && 'A dash means not measured.',
    Boolean(total.unmetered) && `Only the time is known for ${plural(total.unmetered!, 'item')}.`,
    !complete && 'Some measurements could not be fetched.',
    ...usageDoubtsOf(usage),
    rates !== null && `Rates ${formatRates(rates)}`,
    ...earlierRates
      .toReversed()
      .map((each) => `Until ${utcMinute(each.until)}, ${formatRates(each)}`),
  ].filter((note) => note !== false);
}

export const usageDoubtsOf = ({ unconfirmed, outdated }: Usage): string[] =>
  [
    unconfirmed &&
      `The figures of ${plural(unconfirmed.length, 'job')} are unconfirmed: only donors have reported them.`,
    outdated &&
      `Later work may be missing for ${plural(outdated.length, 'job')} that had not ended when last seen, and that no peer online has.`,
  ].filter((note) => note !== undefined);

function formatRates({
  unit,
  cpuHour,
  memoryGiBHour,
  transferGiB,
  fileGiB,
  thousandCalls,
}: NonNullable<Usage['rates']>): string {
  const prices = [
    [cpuHour, 'processor hour'],
    [memoryGiBHour, 'GB of memory for an hour'],
    [transferGiB, 'GB of input and output'],
    [fileGiB, 'GB read or written'],
    [thousandCalls, 'thousand items or calls'],
  ] as const;
  const set = prices
    .filter(([price]) => price > 0)
    .map(([price, what]) => `${formatSignificant(price, 6)} per ${what}`);
  return `in ${unit}: ${set.join(', ') || 'none'}.`;
}

/**
 * With exact figures. An unmeasured amount is an empty cell. A row with costs in several units has
 * a line for each, and its amounts in the first. New columns go last, because scripts select them by
 * position.
 */
export function usageCsv({ by, rows, rates }: Usage): string {
  const last =
    by === 'job' ? ['createdAt' as const] : isByIdentity(by) ? ['displayName' as const] : [];
  const linesOf = (row: UsageRow) => {
    const others = Object.entries(row.otherCosts ?? {});
    const costs =
      others.length > 0 && row.cost === 0 ? others : [[rates?.unit, row.cost], ...others];
    return costs.map(([unit, cost], index) => [
      row.id,
      row.name,
      ...resources.map((field) => (index === 0 ? row[field] : null)),
      cost,
      unit,
      ...last.map((column) => (column === 'createdAt' ? isoTimeOf(row) : row[column])),
    ]);
  };
  const header = [by, 'name', ...resources, 'cost', 'unit', ...last];
  return [header, ...rows.flatMap(linesOf)].map((row) => csvLine(row)).join('');
}

/** Null also for a time that no date can hold, which a submitter is free to sign. */
const isoTimeOf = ({ createdAt = NaN }: UsageRow): string | null => new Date(createdAt).toJSON();

export const usageJson = (usage: Usage): string => `${JSON.stringify(usage)}\n`;
