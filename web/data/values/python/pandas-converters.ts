// pandas values in JavaScript: a DataFrame is a list of rows that begin with their labels, as after
// `reset_index()`.
import {
  dictionary,
  first,
  scalar,
  type Allocate,
  type Converters,
  type Entry,
  type Repeat,
} from './converter-helpers.ts';
import { dateText, withNanoseconds } from './exact-date.ts';

type Column = ArrayLike<unknown>;

/**
 * An index converts to the list of its labels. This has the rest: the name and the labels of each
 * level, none for a plain RangeIndex.
 */
const levelsOf = new WeakMap<Column, readonly (readonly [name: unknown, labels: Column])[]>();

export const pandasConverters: Converters = {
  'pandas.DataFrame': frame,
  'pandas.Series': series,
  'pandas.RangeIndex': ([labels, name]: [Column, unknown]) =>
    index(labels, name === null ? [] : [[name, labels]]),
  'pandas.Index': ([values, name]: [Column, unknown], allocate) => {
    const labels = allocate(values.length, (at) => scalar(values[at]));
    return index(labels, [[name, labels]]);
  },
  'pandas.MultiIndex': (
    [categories, codes, names]: [Column[], Column[], unknown[]],
    allocate,
    repeat,
  ) => {
    const levels = categories.map(
      (level, at) => [names[at], categorical([codes[at]!, level], allocate, repeat)] as const,
    );
    const labels = allocate(codes[0]!.length, (row) =>
      allocate(levels.length, (level) => levels[level]![1][row]),
    );
    return index(labels, levels);
  },
  'pandas.Categorical': categorical,
  'pandas.times': first,
  'pandas.array': first,
  'pandas.missing': () => null,
  'pandas.Timestamp': ([date, nanoseconds]: [Date, number]) => withNanoseconds(date, nanoseconds),
  'pandas.Timedelta': first,
  'pandas.Period': first,
  'pandas.Interval': ([left, right, closed]: [unknown, unknown, string]) =>
    `${/left|both/.test(closed) ? '[' : '('}${textOf(left)}, ${textOf(right)}${/right|both/.test(closed) ? ']' : ')'}`,
};

function index(labels: Column, levels: NonNullable<ReturnType<typeof levelsOf.get>>): Column {
  levelsOf.set(labels, levels);
  return labels;
}

function categorical(
  [codes, categories]: [Column, Column],
  allocate: Allocate,
  repeat: Repeat,
): unknown[] {
  return allocate(codes.length, (at) => repeat(categories[Number(codes[at])] ?? null));
}

/**
 * A list if it has no labels, a dictionary if they are unique, and a list of [label, value]
 * otherwise.
 */
function series([values, labels]: [Column, Column], allocate: Allocate): unknown {
  const entries = allocate(values.length, (at): Entry => [labels[at], scalar(values[at])]);
  if (levelsOf.get(labels)!.length === 0) return entries.map(([, value]) => value);
  return new Map(entries).size === entries.length ? dictionary(entries) : entries;
}

function frame(
  [columns, labels, names]: [Column[], unknown[], unknown[]],
  allocate: Allocate,
): unknown {
  const levels = levelsOf.get(labels)!;
  // Filtering and sorting leave row numbers behind, which are not labels.
  const hasLabels = levels.some(([name]) => name !== null) || !labels.every(Number.isInteger);
  const counts = new Map<unknown, number>();
  const unique = (name: unknown): unknown => {
    const count = counts.get(name) ?? 0;
    counts.set(name, count + 1);
    return count === 0 ? name : unique(`${textOf(name)}.${count}`);
  };
  const data = columns.map((column, at) => [unique(names[at]), column] as const);
  const leading = levels.map(
    ([name, level], at) =>
      [unique(name ?? (levels.length === 1 ? 'index' : `level_${at}`)), level] as const,
  );
  const all = hasLabels ? [...leading, ...data] : data;
  return allocate(labels.length, (row) =>
    dictionary(allocate(all.length, (at) => [all[at]![0], scalar(all[at]![1][row])])),
  );
}

const textOf = (value: unknown) =>
  value instanceof Date ? dateText(value) : typeof value === 'object' ? '' : String(value);
