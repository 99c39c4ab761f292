// The columns of a job's results table: its inputs, then its values. The page, its plots, its
// download and the terminal all show this table. Scripts rely on the names, so a column that a
// client has always written keeps its name in a clash.
import { tableColumnsMax } from '../../../protocol/limits.ts';
import { cellsOf } from '../../values/table-row-codec.ts';
import { entriesOf } from '../../values/write-json.ts';
import { itemField, type Fields, type ShownInput } from './input-fields.ts';
import { csvColumnsOf } from './write-csv.ts';

/** The fields of a result that the table shows. */
export type TableResult = (
  | { readonly value: unknown }
  | { readonly error: { readonly name?: string; readonly message: string } }
) & {
  readonly index: number;
  readonly by: readonly string[];
  readonly tookMs: number;
  readonly checked?: string;
};

export interface TableRow {
  readonly input: ShownInput;
  readonly result: TableResult;
}

export interface TableLayout {
  /** The order of the input's columns, where it is not that of their keys. */
  readonly columns?: readonly string[] | undefined;
  /** Adds `index`, `by` and `took_ms`, and calls a single value `value` instead of `result`. */
  readonly isDetailed?: boolean;
}

export interface ResultColumn {
  /** Unique in the table. */
  readonly name: string;
  /** 'meta': about the item's run, such as its error. */
  readonly source: 'input' | 'value' | 'meta';
  /** The field of the input or value; '' for a value that has a single column. */
  readonly key: string;
  cellOf(row: TableRow): unknown;
}

const fieldOf = (fields: unknown, key: string): unknown =>
  fields instanceof Map
    ? fields.get(key)
    : Object.hasOwn(fields as Fields, key)
      ? (fields as Fields)[key]
      : undefined;

const metaCells = {
  index: ({ index }) => index,
  // An empty cell would pass for a success.
  error: (result) => ('error' in result ? result.error.message || result.error.name : ''),
  by: ({ by }) => by.join(' '),
  took_ms: ({ tookMs }) => Math.round(tookMs * 1_000) / 1_000,
  checked: ({ checked }) => checked,
} as const satisfies Record<string, (result: TableResult) => unknown>;

/** Infers the columns from the rows that are added to it. */
export class ResultColumns {
  /** Each with whether it keeps its name in a clash. */
  readonly #inputKeys = new Map<string, boolean>();
  /** null once a value does not fit columns. */
  #valueKeys: Set<string> | null = new Set();
  /** Keys under which some value does not merely repeat its input, as `{ ...row, sum }` does. */
  readonly #computedKeys = new Set<string>();
  #isItemTheIndex = true;
  #isChecked = false;

  constructor(private readonly layout: TableLayout = {}) {
    for (const key of layout.columns ?? []) this.#inputKeys.set(key, true);
  }

  add({ input: { fields, keys, isFlat }, result }: TableRow): void {
    const { columns, isDetailed = false } = this.layout;
    const inputKeys = cellsOf(fields)?.map(({ column }) => column) ?? keys ?? Object.keys(fields);
    for (const key of columns === undefined ? inputKeys : []) {
      if (isFlat && !isDetailed) this.#inputKeys.set(key, true);
      else if (!this.#inputKeys.has(key) && this.#inputKeys.size < tableColumnsMax)
        this.#inputKeys.set(key, false);
    }
    this.#isItemTheIndex &&= (fieldOf(fields, itemField) ?? result.index) === result.index;
    this.#isChecked ||= result.checked !== undefined;
    if ('error' in result || this.#valueKeys === null) return;
    this.#valueKeys = csvColumnsOf(result.value, this.#valueKeys);
    if (this.#valueKeys === null) return;
    for (const key of [...inputKeys, ...entriesOf(result.value as object).map(([name]) => name)])
      if (!Object.is(fieldOf(result.value, key), fieldOf(fields, key))) this.#computedKeys.add(key);
  }

  list(): ResultColumn[] {
    const { isDetailed = false } = this.layout;
    const valueKeys = [...(this.#valueKeys ?? [])];
    const isEchoed = (key: string) =>
      this.#inputKeys.has(key) && valueKeys.includes(key) && !this.#computedKeys.has(key);
    const inputKeys = [...this.#inputKeys.keys()].filter(
      (key) => !(isDetailed && key === itemField && this.#isItemTheIndex) || isEchoed(key),
    );
    const keepsName = (key: string) => this.#inputKeys.get(key) === true || isEchoed(key);
    const names = new Set(inputKeys.filter(keepsName));
    const claim = (name: string, prefix: string): string => {
      if (names.has(name)) return claim(prefix + name, prefix);
      names.add(name);
      return name;
    };
    const values =
      valueKeys.length === 0
        ? [valueColumn(claim(isDetailed ? 'value' : 'result', 'result_'))]
        : valueKeys
            .filter((key) => !isEchoed(key))
            .map((key) => valueColumn(claim(key, 'result_'), key));
    const meta = (...keys: (keyof typeof metaCells)[]) =>
      keys.map((key): ResultColumn => ({
        name: claim(key, 'item_'),
        source: 'meta',
        key,
        cellOf: ({ result }) => metaCells[key](result),
      }));
    const before = isDetailed ? meta('index') : [];
    const after = [
      ...(isDetailed ? meta('error', 'by', 'took_ms') : meta('error')),
      ...(this.#isChecked ? meta('checked') : []),
    ];
    const inputs = inputKeys.map((key) =>
      inputColumn(keepsName(key) ? key : claim(key, 'input_'), key),
    );
    return [...before, ...inputs, ...values, ...after];
  }
}

const inputColumn = (name: string, key: string): ResultColumn => ({
  name,
  source: 'input',
  key,
  cellOf: ({ input }) => fieldOf(input.fields, key),
});

const valueColumn = (name: string, key?: string): ResultColumn => ({
  name,
  source: 'value',
  key: key ?? '',
  cellOf: ({ result }) =>
    'error' in result ? undefined : key === undefined ? result.value : fieldOf(result.value, key),
});

/** The row's cells in these columns. Those of an input table are spelled as they were written. */
export function cellsAsWritten(columns: readonly ResultColumn[], row: TableRow): unknown[] {
  const written = new Map(cellsOf(row.input.fields)?.map(({ column, text }) => [column, text]));
  return columns.map(
    (column) =>
      (column.source === 'input' ? written.get(column.key) : undefined) ?? column.cellOf(row),
  );
}
