import { expect, it } from 'vitest';
import { optionsAfterEdit } from './table-edit.ts';

const table = 'id,n\n1,5\n2,6\nTotal,11';
const choices = { header: 1, skip: [4], types: { id: 'text' } } as const;

it.each([
  ['other rows under the same header', 'id,n\n7,1\n8,2\n9,3\n10,4'],
  ['the same rows and more, in place of the total', 'id,n\n1,5\n2,6\n3,7\n4,8'],
  ['one key in place of all', 'x'],
  ['nothing', ''],
])('%s: the choices are dropped', (_, text) => {
  expect(optionsAfterEdit(table, text, choices)).toEqual({});
});

it.each([
  ['a corrected cell', 'id,n\n1,7\n2,6\nTotal,11', [4]],
  ['a key in the row itself', 'id,n\n1,5\n2,6\nTotal,111', [4]],
  ['a row above it', 'id,n\n1,5\n3,0\n2,6\nTotal,11', [5]],
  ['a row of two lines above it', 'id,n\n1,5\n"a\nb",0\n2,6\nTotal,11', [5]],
  ['a row below it', `${table}\n3,7`, [4]],
  ['the deletion of a row above it', 'id,n\n2,6\nTotal,11', [3]],
  ['its deletion', 'id,n\n1,5\n2,6', []],
  ['another row pasted over it', 'id,n\n1,5\n2,6\n3,7', []],
])('after %s, no other row is left out', (_, text, skip) => {
  expect(optionsAfterEdit(table, text, choices)).toEqual({ ...choices, skip });
});
