// A row of the results table: whole, as it was read, and shortened, as the page keeps it.
import type { Result } from '../../../client/api/types.ts';
import { isNumericArray } from '../../../lib/bytes/buffer-views.ts';
import { isFile, isPicture } from '../../../lib/encoding/file-values.ts';
import { shownInputOf, type Fields } from '../../../data/text/csv/input-fields.ts';
import type { TableResult, TableRow } from '../../../data/text/csv/result-columns.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { csvColumnsOf } from '../../../data/text/csv/write-csv.ts';
import { describeCall, returnedValue } from '../../../data/text/describe-call.ts';
import { formatInline } from '../../../data/text/format.ts';
import { resultSummaryOf } from '../../../data/text/program-output.ts';
import { cellsOf } from '../../../data/values/table-row-codec.ts';
import { entriesOf, isTextMap } from '../../../data/values/write-json.ts';
import { writtenFilesOf } from '../../../data/values/python/calls.ts';
import { inPageTerms } from '../../formatting/page-terms.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
  /** The value as it is stored, with the files that Python code wrote. */
  readonly stored?: unknown;
}

/** A call shows as its script made it. Once released, a failed one has only its record. */
export function resultRowOf(result: Result, input: unknown): ResultRow {
  const known =
    'error' in result && (input ?? unknownInput) === unknownInput ? result.error.input : input;
  return {
    ...('value' in result
      ? { result: { ...result, value: returnedValue(known, result.value) }, stored: result.value }
      : {
          result: {
            ...result,
            error: { ...result.error, message: inPageTerms(result.error.message) },
          },
        }),
    input: describeCall(known) ?? known,
  };
}

/** On the page, a program's result is what it printed. Without a value, an item's files stand in. */
export function tableRowOf({ result, input, stored }: ResultRow): TableRow {
  if ('error' in result) return { input: shownInputOf(input), result };
  const paths = result.value === null ? writtenFilesOf(stored).map(([path]) => path) : [];
  const value = paths.length > 0 ? paths.join(', ') : resultSummaryOf(result.value);
  return { input: shownInputOf(input), result: { ...result, value } };
}

/** A row that holds no binary data, and only the beginning of long texts and lists. */
export interface ShortRow extends TableRow {
  readonly result: TableResult & { readonly logs?: readonly string[] };
  /** The numbers of an input table that were spelled in another way, such as 1.10. */
  readonly spellings: Readonly<Record<string, string>> | undefined;
  /** An estimate of the memory that the row takes. */
  readonly bytes: number;
}

const [rowBytes, valueBytes] = [96, 16];
/** A cell keeps this many values of its lists and records. */
const cellValuesMax = 64;
const logsPerCell = 8;

/** Shortens the rows of one job, and records whether that has lost anything. */
export class RowShortener {
  hasCutCells = false;
  hasCutLogs = false;
  /** The rows of a donor share one list. */
  readonly #donors = new Map<string, readonly string[]>();
  #charsMax = 0;
  #bytes = 0;
  #valuesLeft = 0;

  /** Each text is cut at `charsMax`. */
  shorten({ input, result }: TableRow, logs: Result['logs'], charsMax: number): ShortRow {
    this.#charsMax = charsMax;
    this.#bytes = rowBytes;
    const { index, tookMs, checked } = result;
    const by = this.#donors.get(result.by.join()) ?? result.by;
    this.#donors.set(by.join(), by);
    const short: ShortRow['result'] =
      'error' in result
        ? { index, by, tookMs, error: this.#error(result.error) }
        : { index, by, tookMs, value: this.#value(result.value) };
    if (checked !== undefined) Object.assign(short, { checked });
    if (logs !== undefined) Object.assign(short, { logs: this.#logs(logs) });
    return {
      input: { fields: this.#fields(input.fields), isFlat: input.isFlat },
      result: short,
      spellings: this.#spellings(input.fields),
      bytes: this.#bytes,
    };
  }

  #error({ name, message }: { name?: string; message: string }) {
    return { name: this.#text(name || 'Error'), message: this.#text(message) };
  }

  #value(value: unknown): unknown {
    const hasColumns = csvColumnsOf(value, new Set()) !== null;
    return hasColumns ? this.#fields(value as object) : this.#cell(value);
  }

  #fields(record: object): Fields {
    return Object.fromEntries(entriesOf(record).map(([key, value]) => [key, this.#cell(value)]));
  }

  #cell(value: unknown): unknown {
    this.#valuesLeft = cellValuesMax;
    return this.#part(value);
  }

  #part(value: unknown): unknown {
    this.#bytes += valueBytes;
    if (typeof value === 'string') return this.#text(value);
    if (typeof value !== 'object' || value === null || value instanceof Date) return value;
    if (Array.isArray(value) || value instanceof Set || isNumericArray(value))
      return this.#first(value as Iterable<unknown>, (each) => this.#part(each), '…');
    const isRecord = isTextMap(value) || Object.getPrototypeOf(value) === Object.prototype;
    if (!isRecord || isFile(value) || isPicture(value))
      return this.#text(formatInline(value, this.#charsMax + 1));
    const entry = ([key, each]: [string, unknown]) => [this.#text(key), this.#part(each)];
    return Object.fromEntries(this.#first(entriesOf(value), entry, ['…', '…']));
  }

  /** The parts for which the cell has room, and then `more` if there are others. */
  #first<T, U>(parts: Iterable<T>, shorten: (part: T) => U, more: U): U[] {
    const kept: U[] = [];
    for (const part of parts) {
      if (this.#valuesLeft-- <= 0) {
        this.hasCutCells = true;
        return [...kept, more];
      }
      kept.push(shorten(part));
    }
    return kept;
  }

  #text(text: string): string {
    this.hasCutCells ||= text.length > this.#charsMax;
    return this.#cut(text, this.#charsMax);
  }

  #cut(text: string, charsMax: number): string {
    this.#bytes += valueBytes + Math.min(text.length, charsMax);
    // A slice would keep the whole text in memory, and a clone does not.
    return text.length > charsMax ? structuredClone(`${text.slice(0, charsMax)}…`) : text;
  }

  #logs(lines: readonly string[]): string[] {
    const kept: string[] = [];
    let charsLeft = logsPerCell * this.#charsMax;
    for (const line of lines) {
      this.hasCutLogs ||= line.length > charsLeft;
      if (charsLeft < 0) break;
      kept.push(this.#cut(line, charsLeft));
      charsLeft -= line.length;
    }
    return kept;
  }

  #spellings(fields: Fields): ShortRow['spellings'] {
    const unusual = (cellsOf(fields) ?? []).filter(({ value, text }) => text !== String(value));
    if (unusual.length === 0) return undefined;
    return Object.fromEntries(unusual.map(({ column, text }) => [column, this.#text(text)]));
  }
}
