// How a statement is written down, on the pages and in a terminal. Pure.
import { resources } from '../../kernel/lib/used.ts';
import type { Amounts, Usage } from '../../sdk/usage-types.ts';
import { csvLine } from '../../text/csv.ts';
import { bytes, count, duration, figure, plural } from '../view/format.ts';

interface Column {
  readonly title: string;
  readonly field: keyof Amounts;
  readonly say: (amount: number) => string;
}

const all: readonly Column[] = [
  { title: 'Items or calls', field: 'calls', say: count },
  { title: 'Processor', field: 'cpuMs', say: duration },
  { title: 'Memory over time', field: 'memoryMiBMs', say: (amount) => `${bytes((amount / 1_000) * 2 ** 20)}·s` },
  { title: 'Peak memory', field: 'memoryPeakBytes', say: bytes },
  { title: 'Input', field: 'inputBytes', say: bytes },
  { title: 'Output', field: 'outputBytes', say: bytes },
  { title: 'Files opened', field: 'filesOpened', say: count },
  { title: 'Bytes read', field: 'readBytes', say: bytes },
  { title: 'Bytes written', field: 'writtenBytes', say: bytes },
  { title: 'System calls', field: 'systemCalls', say: count },
  { title: 'Processes', field: 'processes', say: count },
  { title: 'Users at once', field: 'users', say: count },
];

export const rowTitles: Readonly<Record<Usage['by'], string>> = {
  job: 'Job or app',
  giver: 'Given by',
  taker: 'Used by',
  team: 'Team',
  month: 'Month',
};

/** The resources of which anything was measured. The cost comes first, where a narrow screen still shows it. */
export function columnsOf({ total, rates }: Usage): Column[] {
  const say = (cost: number) => figure(cost, Math.min(21, Math.max(3, Math.floor(Math.log10(cost)) + 3)));
  const cost: Column = { title: `Cost (${rates?.unit})`, field: 'cost', say };
  return [cost, ...all].filter(({ field }) => total[field] !== null);
}

export const cellOf = ({ field, say }: Column, { [field]: amount }: Amounts): string => (amount === null ? '–' : say(amount));

/** What the figures leave out, and the prices. */
export function notesOf(usage: Usage): string[] {
  const { total, rows, rates, complete } = usage;
  const absent = all.filter(({ field }) => total[field] === null).map(({ title }) => title.toLowerCase());
  const hasGaps = columnsOf(usage).some(({ field }) => rows.some((row) => row[field] === null));
  return [
    absent.length > 0 && `Not measured: ${absent.join(', ')}.`,
    hasGaps && 'A dash means not measured.',
    Boolean(total.unmetered) && `Of ${plural(total.unmetered!, 'item')} only the time is known.`,
    !complete && 'Some readings could not be fetched.',
    rates !== null && ratesInWords(rates),
  ].filter((note) => note !== false);
}

function ratesInWords({ unit, cpuHour, memoryGiBHour, transferGiB, fileGiB, thousandCalls }: NonNullable<Usage['rates']>): string {
  const prices = [
    [cpuHour, 'processor hour'],
    [memoryGiBHour, 'GB of memory for an hour'],
    [transferGiB, 'GB of input and output'],
    [fileGiB, 'GB read or written'],
    [thousandCalls, 'thousand items or calls'],
  ] as const;
  const set = prices.filter(([price]) => price > 0).map(([price, what]) => `${figure(price, 6)} per ${what}`);
  return `Rates in ${unit}: ${set.join(', ') || 'none'}.`;
}

/** With exact figures. What was not measured is an empty cell. */
export function usageCsv({ by, rows, rates }: Usage): string {
  const fields = ['name', ...resources, 'cost'] as const;
  return [[by, ...fields, 'unit'], ...rows.map((row) => [row.id, ...fields.map((field) => row[field]), rates?.unit])]
    .map((row) => csvLine(row))
    .join('');
}

export const usageJson = (usage: Usage): string => `${JSON.stringify(usage)}\n`;
