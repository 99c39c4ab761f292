import type { TableLayout } from '../../../data/text/csv/result-columns.ts';

/** The results of a job over a table, which has these columns, merely extend that table. */
export const layoutOf = (columns: readonly string[] | undefined): TableLayout => ({
  columns,
  isDetailed: columns === undefined,
});
