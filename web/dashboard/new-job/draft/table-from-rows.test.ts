import { expect, it } from 'vitest';
import { readText } from '../../../data/text/testing/read-text.ts';
import { tableDraft } from './table-from-rows.ts';

const cellsIn = ({ lines, cellsAt }: ReturnType<typeof readText>) =>
  lines.map((line) => cellsAt(line));

it.each([
  'id,2020,x,ok,note\n"1.10",1.10,NA,yes," a"\n"2",2,"1,200",no,b ',
  'a;b\n0,50;x,y',
  'a,b\n"1,234","0,5"',
  'a\n1\n""',
])('a clone of the table %j has the same cells', async (source) => {
  const rows = cellsIn(readText(source, { types: { ok: 'boolean' } }));
  const { text, tableOptions } = (await tableDraft(rows))!;
  expect(cellsIn(readText(text.table, tableOptions))).toEqual(rows);
});
