import type { Result } from '../../../client/api/types.ts';
import { shownInputOf } from '../../../data/text/csv/input-fields.ts';
import type { TableRow } from '../../../data/text/csv/result-columns.ts';
import { resultSummaryOf } from '../../../data/text/program-output.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
}

/** On the page, a program's result is what it printed. */
export const tableRowOf = ({ result, input }: ResultRow): TableRow =>
  'error' in result
    ? { input: shownInputOf(input ?? result.error.input), result }
    : { input: shownInputOf(input), result: { ...result, value: resultSummaryOf(result.value) } };
