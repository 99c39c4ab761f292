import { expect, it } from 'vitest';
import type { Result } from '../../client/api/types.ts';
import { resultsTable } from '../../data/text/csv/results-table.ts';
import { csvChunks } from './serialize-results.ts';
import { checksFile } from './zip-entries.ts';

const unchecked: Result = { index: 0, value: { checked: 1 }, by: ['a', 'b'], tookMs: 2 };
const results: Result[] = [{ ...unchecked, checked: 'agreed' }];

it('downloads report how each result was checked, without clashing with a value column of that name', () => {
  expect([...csvChunks(results)]).toEqual([
    'index,checked,error,by,took_ms,item_checked\r\n',
    '0,1,,a b,2,agreed\r\n',
  ]);
  expect([...resultsTable([{ n: 5 }], results)]).toEqual([
    'n,checked,error,item_checked\r\n',
    '5,1,,agreed\r\n',
  ]);
  expect(new TextDecoder().decode(checksFile(results)[0]!.bytes)).toBe(
    'index,checked,by\r\n0,agreed,a b\r\n',
  );
  expect(checksFile([unchecked])).toEqual([]);
});
