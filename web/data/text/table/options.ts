export type ColumnType = 'number' | 'text' | 'boolean';

/** How to read a table. Omitted options are detected. */
export interface TableOptions {
  /** As `TextDecoder` names it, such as 'windows-1252'. */
  readonly encoding?: string | undefined;
  /** The name of a sheet of an .xlsx workbook. Required if several have data. */
  readonly sheet?: string | undefined;
  /** 'none': each line is one cell. */
  readonly separator?: ',' | ';' | '\t' | '|' | ' ' | 'none' | undefined;
  /** 'none': a quote is an ordinary character, and does not enclose a cell. */
  readonly quote?: 'double' | 'none' | undefined;
  /** Accepts rows with too few cells, and takes their last cells to be empty. */
  readonly fill?: boolean | undefined;
  /** The decimal sign of its numbers. */
  readonly decimal?: '.' | ',' | undefined;
  /**
   * The number of the header row, from 1 as in a spreadsheet; 0 if there is none. Rows above it are
   * omitted.
   */
  readonly header?: number | undefined;
  /**
   * Rows below the header that are not data, such as units and totals. 'none' keeps even rows whose
   * cells are all empty.
   */
  readonly skip?: readonly number[] | 'none' | undefined;
  /**
   * Column types by name. By default a column is numeric if all its non-empty cells are numbers.
   */
  readonly types?: Readonly<Record<string, ColumnType>> | undefined;
}
