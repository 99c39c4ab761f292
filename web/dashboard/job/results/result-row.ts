import type { Result } from '../../../client/api/types.ts';
import { shownInputOf } from '../../../data/text/csv/input-fields.ts';
import type { TableRow } from '../../../data/text/csv/result-columns.ts';
import { unknownInput } from '../../../data/text/csv/missing-result.ts';
import { describeCall, returnedValue } from '../../../data/text/describe-call.ts';
import { resultSummaryOf } from '../../../data/text/program-output.ts';

export interface ResultRow {
  readonly result: Result;
  readonly input: unknown;
}

/** A call shows as its script made it. Once released, a failed one has only its record. */
export function resultRowOf(result: Result, input: unknown): ResultRow {
  const known =
    'error' in result && (input ?? unknownInput) === unknownInput ? result.error.input : input;
  return {
    result: 'value' in result ? { ...result, value: returnedValue(known, result.value) } : result,
    input: describeCall(known) ?? known,
  };
}

/** On the page, a program's result is what it printed. */
export const tableRowOf = ({ result, input }: ResultRow): TableRow =>
  'error' in result
    ? { input: shownInputOf(input), result }
    : { input: shownInputOf(input), result: { ...result, value: resultSummaryOf(result.value) } };
