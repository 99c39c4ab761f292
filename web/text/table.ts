// Reads a table as people save it, and says what it took it for, so that a person can correct it. What could mean two things is a question.
import { isNoNumber, numberIn, type DecimalSign } from './numbers.ts';
import type { Separator } from './separators.ts';
import type { TableOptions } from './table-options.ts';
import { headerOf, isEmptyRow, repeatsHeader, rowsOutside } from './table-parts.ts';
import { cellsOf, TableError, tableText } from './table-rows.ts';

type ColumnType = 'number' | 'text';

export interface Column {
  readonly name: string;
  /** Which of a row's cells it is, from 0. */
  readonly at: number;
  readonly type: ColumnType;
  /** Of a column that is text although most of it is numbers: the first cell that is none. */
  readonly odd: { readonly row: number; readonly cell: string } | null;
}

/** What the table does not tell. Until it is answered, `choices[0]` is taken. */
export interface Question {
  readonly option: 'encoding' | 'decimal' | 'header' | 'skip';
  readonly sentence: string;
  readonly choices: readonly { readonly value: string | number | readonly number[]; readonly words: string }[];
}

/** An empty cell is null. */
export type TableRow = Readonly<Record<string, string | number | null>>;

/** Every option, as it was said or recognised. */
export type TakenFor = { readonly [Name in keyof TableOptions]-?: Exclude<TableOptions[Name], undefined> };

export interface AskedQuestion extends Question {
  /** By the options. */
  readonly answered: boolean;
}

export interface Table {
  readonly columns: readonly Column[];
  readonly rows: readonly TableRow[];
  /** Which row of the file each of them is, as a spreadsheet counts. */
  readonly lines: readonly number[];
  /** Given as options, it gives this table. */
  readonly taken: TakenFor;
  readonly questions: readonly AskedQuestion[];
  /** All rows as they were written, those that are left out too. */
  readonly cells: readonly (readonly string[])[];
}

/** More than that takes a page's memory, and minutes. */
const charsMax = 64 * 1024 * 1024;

/** @throws TableError */
export function readTable(source: Uint8Array | string, options: TableOptions = {}): Table {
  if (source.length > charsMax)
    throw new TableError(
      'A table may have at most 64 MiB. The lines of a larger one can be items too: then each is a text, and your code splits it.',
    );
  const { text, encoding, readings } = tableText(source, options.encoding);
  const { cells, separator } = cellsOf(text, options.separator);
  const questions: AskedQuestion[] = [];
  const ask = (question: Question | null) => {
    if (question !== null) questions.push({ ...question, answered: options[question.option] !== undefined });
  };
  if (readings.length > 0)
    ask({
      option: 'encoding',
      sentence: 'The file does not say in which encoding it was saved. Which words are right?',
      choices: readings.map(({ encoding: value, words }) => ({ value, words })),
    });

  const filled = cells.flatMap((row, i) => (isEmptyRow(row) ? [] : [i]));
  if (filled.length === 0) throw new TableError('The table is empty.');
  const found = headerOf(cells, filled);
  ask(found.question);
  const header = options.header ?? found.header;
  if (!Number.isInteger(header) || header < 0 || header > cells.length)
    throw new TableError(`There is no row ${header} for the names of the columns: the table has ${cells.length}.`);

  const names = header === 0 ? [] : cells[header - 1]!;
  let data = filled.filter((i) => i >= header && !repeatsHeader(cells[i]!, names));
  const columns = columnsOf(cells, data, names, separator);
  const decimal = decimalOf(cells, data, columns, separator);
  ask(decimal.question);
  const sign = options.decimal ?? decimal.sign;

  const outside = rowsOutside(cells, data, columns, (row, column) => numberIn(cells[row]![column] ?? '', sign));
  ask(outside.question);
  const skip = options.skip ?? outside.rows;
  const left = new Set(skip);
  data = data.filter((i) => !left.has(i + 1));
  if (data.length === 0) throw new TableError('The table has names of columns, and no row below them.');

  const typed = columns.map(({ name, at }) => ({ name, at, ...typeOf(cells, data, at, sign, options.types?.[name], name) }));
  return {
    columns: typed,
    rows: data.map((i) => {
      const row: Record<string, string | number | null> = {};
      for (const { name, at, type } of typed) row[name] = valueOf(cells[i]![at] ?? '', type, sign);
      return row;
    }),
    lines: data.map((i) => i + 1),
    taken: { encoding, separator, decimal: sign, header, skip, types: Object.fromEntries(typed.map(({ name, type }) => [name, type])) },
    questions,
    cells,
  };
}

/** For programs, which nobody can ask. @throws TableError where anything may mean two things: the message says which option settles it */
export function readCertainTable(source: Uint8Array | string, options: TableOptions): Table {
  const table = readTable(source, options);
  const question = table.questions.find(({ answered }) => !answered);
  if (question === undefined) return table;
  const choices = question.choices.map(({ value, words }) => `${question.option}: ${JSON.stringify(value)} (${words})`);
  throw new TableError(`${question.sentence} Say so with ${choices.join(' or ')}.`);
}

export interface Place {
  readonly name: string;
  /** Which cell of a row. */
  readonly at: number;
}

/** Those with a name or a value. @throws TableError where a row has cells that belong to no column */
function columnsOf(
  cells: readonly (readonly string[])[],
  data: readonly number[],
  names: readonly string[],
  separator: Separator,
): Place[] {
  const counts: number[] = [];
  for (const i of data) for (const [at, cell] of cells[i]!.entries()) if (cell !== '') counts[at] = (counts[at] ?? 0) + 1;
  const named = names.findLastIndex((name) => name !== '') + 1;
  const stray = named === 0 ? -1 : counts.findIndex((count, at) => at >= named && count * 2 < data.length);
  if (stray >= 0) {
    const row = data.find((i) => (cells[i]![stray] ?? '') !== '')!;
    throw new TableError(
      `Row ${(row + 1).toLocaleString('en')} has ${cells[row]!.findLastIndex((cell) => cell !== '') + 1} cells, and only ${named} columns have names. A cell that holds ${separator === '\t' ? 'a tab' : `"${separator}"`} has to stand in quotes.`,
    );
  }
  // No object may have a key of this name.
  const used = new Set(['__proto__', ...names]);
  const seen = new Set<string>();
  const free = (wanted: string, number: number): string => {
    const name = `${wanted}_${number}`;
    return used.has(name) ? free(wanted, number + 1) : name;
  };
  const columns: Place[] = [];
  for (let at = 0; at < Math.max(named, counts.length); at++) {
    const written = names[at] ?? '';
    if (written === '' && counts[at] === undefined) continue;
    const isFree = written !== '' && written !== '__proto__' && !seen.has(written);
    const name = isFree ? written : written === '' ? free('column', at + 1) : free(written, 2);
    seen.add(name);
    used.add(name);
    columns.push({ name, at });
  }
  return columns;
}

/** By the columns that are numbers with one of the two signs only. */
function decimalOf(
  cells: readonly (readonly string[])[],
  data: readonly number[],
  columns: readonly Place[],
  separator: Separator,
): { readonly sign: DecimalSign; readonly question: Question | null } {
  const examples: { [Kind in DecimalSign | 'both']?: { readonly cell: string; readonly name: string; readonly row: number } } = {};
  for (const { name, at } of columns) {
    const fits = { '.': true, ',': true };
    let telling: { readonly cell: string; readonly row: number } | undefined;
    let numbers = 0;
    let others = 0;
    for (const i of data) {
      const cell = cells[i]![at] ?? '';
      if (isNoNumber(cell)) continue;
      const [point, comma] = [numberIn(cell, '.'), numberIn(cell, ',')];
      if (point === undefined && comma === undefined) {
        // It may be a unit or a note.
        others++;
        continue;
      }
      numbers++;
      fits['.'] &&= point !== undefined;
      fits[','] &&= comma !== undefined;
      if (point !== comma) telling = { cell, row: i + 1 };
    }
    if (telling === undefined || others >= numbers || (!fits['.'] && !fits[','])) continue;
    examples[fits['.'] && fits[','] ? 'both' : fits['.'] ? '.' : ','] ??= { ...telling, name };
  }
  const { '.': point, ',': comma, both } = examples;
  if (point === undefined && comma !== undefined) return { sign: ',', question: null };
  if (comma === undefined && (point !== undefined || both === undefined)) return { sign: '.', question: null };
  // Where commas part the cells, a point is the decimal sign: who has decimal commas parts them by semicolons.
  if (comma === undefined && separator === ',' && both!.cell.includes('.')) return { sign: '.', question: null };
  const words = (sign: DecimalSign, { cell }: { cell: string }) => `"${cell}" is ${numberIn(cell, sign) ?? 'text'}`;
  const [shown, other] = both === undefined ? [point!, comma!] : [both, undefined];
  const choice = (value: DecimalSign) => ({
    value,
    words: `${value === '.' ? 'A point' : 'A comma'}: ${words(value, shown)}${other === undefined ? '' : `, ${words(value, other)}`}`,
  });
  return {
    sign: '.',
    question: {
      option: 'decimal',
      sentence: `Row ${shown.row.toLocaleString('en')} has "${shown.cell}" in the column "${shown.name}"${other === undefined ? '' : `, row ${other.row.toLocaleString('en')} has "${other.cell}" in "${other.name}"`}. Which is the decimal sign?`,
      choices: [choice('.'), choice(',')],
    },
  };
}

/** Numbers only where every cell is one that has anything in it. @throws TableError where the column was said to be numbers and is not */
function typeOf(
  cells: readonly (readonly string[])[],
  data: readonly number[],
  at: number,
  sign: DecimalSign,
  wanted: ColumnType | undefined,
  name: string,
): Pick<Column, 'type' | 'odd'> {
  if (wanted === 'text') return { type: 'text', odd: null };
  let numbers = 0;
  let others = 0;
  let odd: Column['odd'] = null;
  for (const i of data) {
    const cell = cells[i]![at] ?? '';
    if (isNoNumber(cell)) continue;
    if ((wanted === 'number' ? saidNumber(cell, sign) : numberIn(cell, sign)) !== undefined) numbers++;
    else {
      others++;
      // Whoever writes 007 means a text.
      if (saidNumber(cell, sign) === undefined) odd ??= { row: i + 1, cell };
    }
  }
  if (wanted === 'number' && odd !== null)
    throw new TableError(`Row ${odd.row.toLocaleString('en')} has "${odd.cell}" in the column "${name}", which is no number.`);
  if (wanted === 'number' || (others === 0 && numbers > 0)) return { type: 'number', odd: null };
  return { type: 'text', odd: numbers > others ? odd : null };
}

/** Whoever says that 007 is a number means 7. */
const saidNumber = (cell: string, sign: DecimalSign) => numberIn(cell, sign) ?? numberIn(cell.replace(/^([+-]?)0+(?=\d)/, '$1'), sign);

function valueOf(cell: string, type: ColumnType, sign: DecimalSign): string | number | null {
  if (cell === '') return null;
  return type === 'text' ? cell : (saidNumber(cell, sign) ?? null);
}
