// Relates the type of a job's items to the kind of its input.
import type { EarlierInput, Inputs, ResultsInput } from './data.ts';

/** A generator, an iterator or a stream. Its items are read only as fast as they are needed. */
export type ItemStream<Item = unknown> = IterableIterator<Item> | AsyncIterable<Item>;

/** A row of a table, by column name. An empty cell is null. */
export type TableRow = Record<string, string | number | boolean | null>;

type InputWith<Key extends string> = Extract<Inputs, Readonly<Record<Key, unknown>>>;

/** The inputs whose kind decides the type of their items. */
export type FixedInputs =
  | InputWith<'range'>
  | InputWith<'lines'>
  | InputWith<'chunks'>
  | InputWith<'files'>
  | InputWith<'table'>;

export type ItemOf<Given extends FixedInputs> = Given extends { readonly range: unknown }
  ? number
  : Given extends { readonly lines: unknown }
    ? string
    : Given extends { readonly chunks: unknown }
      ? Uint8Array<ArrayBuffer>
      : Given extends { readonly files: ArrayLike<infer Entry> }
        ? Entry
        : Given extends { readonly types: infer Types }
          ? TableRow & { -readonly [Column in keyof Types]: CellOf<Types[Column]> | null }
          : TableRow;

type CellOf<Type> = Type extends 'number' ? number : Type extends 'text' ? string : boolean;

/** `Given`, unless its items, of type `Actual`, can never be of type `Item`. */
type IfCompatible<Item, Actual, Given> = Item extends Actual
  ? Given
  : Actual extends Item
    ? Given
    : never;

/** The inputs whose items may be of this type. Lull cannot check a table or an earlier job. */
export type InputsOf<Item> =
  | readonly Item[]
  | { readonly items: readonly Item[] }
  | ItemStream<Item>
  | ResultsInput<Item>
  | EarlierInput
  | InputWith<'table'>
  | IfCompatible<Item, number, InputWith<'range'>>
  | IfCompatible<Item, string, InputWith<'lines'>>
  | IfCompatible<Item, Uint8Array, InputWith<'chunks'>>
  | IfCompatible<Item, File, InputWith<'files'>>;

/** Accepts a value that is declared as `Inputs`, of whose items nothing is known. */
export type UntypedInputs<Given> = Given &
  ([InputWith<'range'> | InputWith<'lines'>] extends [Given] ? unknown : never);
