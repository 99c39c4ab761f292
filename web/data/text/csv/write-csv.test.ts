import { parse } from 'csv-parse/sync';
import { expect, it } from 'vitest';
import { conversionBudget, toJavaScript } from '../../values/python/to-javascript.ts';
import { csvLine } from './write-csv.ts';

it.each([
  '-',
  '+',
  '--',
  '+/-',
  '=',
  '-1.50',
  '+1',
  '-1,5',
  '-1e-3',
  '-5%',
  '-Inf',
  '+491761234567',
  'a=b',
])('%j is left alone', (text) => {
  expect(parse(csvLine([text]))).toEqual([[text]]);
});

it.each([
  '=1',
  '-1+1',
  '+A1',
  '-E1',
  '@SUM(A1)',
  "-2+3+cmd|' /C calc'!A0",
  '\t=1',
  '\r=1',
  ' =1',
  '-1\n+A1',
])('%j is guarded by default', (text) => {
  expect(parse(csvLine([text]))).toEqual([[`'${text}`]]);
  expect(parse(csvLine([text], { formulaGuard: false }))).toEqual([[text]]);
});

const fromPython = (...node: unknown[]) =>
  toJavaScript(node, conversionBudget(100), () => undefined);

it("writes Python's dates exactly, which remain ordinary Dates", () => {
  const day = fromPython('date', 2024, 1, 2);
  const moment = fromPython('datetime', 2024, 1, 1, 1, 1, 1, 123_056, 0, null, null);
  const days = fromPython('numpy.scalar', '<M8[D]', 1);
  const nanoseconds = fromPython('numpy.scalar', '<M8[ns]', 1_000_007);
  expect(parse(csvLine([day, moment, [day], days, nanoseconds]))).toEqual([
    [
      '2024-01-02',
      '2024-01-01T01:01:01.123056Z',
      '["2024-01-02"]',
      '1970-01-02',
      '1970-01-01T00:00:00.001000007Z',
    ],
  ]);
  expect([day, moment]).toStrictEqual([
    new Date('2024-01-02'),
    new Date('2024-01-01T01:01:01.123Z'),
  ]);
});
