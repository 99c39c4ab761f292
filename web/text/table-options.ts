export type ColumnType = 'number' | 'text' | 'boolean';

/** What may be said of a table; the rest is recognised. */
export interface TableOptions {
  /** As `TextDecoder` names it, such as 'windows-1252'. */
  readonly encoding?: string | undefined;
  /** The name of a sheet of an .xlsx workbook. Required if several have data. */
  readonly sheet?: string | undefined;
  /** 'none': each line is one cell. */
  readonly separator?: ',' | ';' | '\t' | '|' | ' ' | 'none' | undefined;
  /** The decimal sign of its numbers. */
  readonly decimal?: '.' | ',' | undefined;
  /** The row that has the names of the columns, as a spreadsheet counts, from 1; 0 where there is none. Rows above it are left out. */
  readonly header?: number | undefined;
  /** Rows below that one that are no data, such as units and totals. 'none' keeps even the rows whose cells are all empty. */
  readonly skip?: readonly number[] | 'none' | undefined;
  /** Of columns by name. A column is recognised as numbers where all its cells are that have anything in them. */
  readonly types?: Readonly<Record<string, ColumnType>> | undefined;
}
