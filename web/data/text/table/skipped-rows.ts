// Normalises the table option `skip` to a list of row numbers.
import type { TableOptions } from './options.ts';

export const skippedRows = (skip: TableOptions['skip'] = []): readonly number[] =>
  skip === 'none' ? [] : skip;
