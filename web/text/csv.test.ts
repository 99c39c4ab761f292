import { parse } from 'csv-parse/sync';
import { expect, it } from 'vitest';
import { csvLine } from './csv.ts';

it.each(['-', '+', '--', '+/-', '=', '-1.50', '+1', '-1,5', '-1e-3', '-5%', '-Inf', '+491761234567', 'a=b'])('%j is left alone', (text) => {
  expect(parse(csvLine([text]))).toEqual([[text]]);
});

it.each(['=1', '-1+1', '+A1', '-E1', '@SUM(A1)', "-2+3+cmd|' /C calc'!A0", '\t=1', '\r=1', ' =1', '-1\n+A1'])(
  '%j is guarded by default',
  (text) => {
    expect(parse(csvLine([text]))).toEqual([[`'${text}`]]);
    expect(parse(csvLine([text], { formulaGuard: false }))).toEqual([[text]]);
  },
);
