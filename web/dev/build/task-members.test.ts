import { expect, test } from 'vitest';
import { membersOf, taskMembers } from './task-members.ts';

test('lists the members of Task with their types, comments and parameters', () => {
  const members = taskMembers();
  expect(members.map(({ name }) => name)).toEqual(
    'index args signal read text progress log now random checkpoint restored'.split(' '),
  );
  expect(members.every(({ about }) => about.endsWith('.'))).toBe(true);
  expect(members.find(({ name }) => name === 'progress')).toEqual({
    name: 'progress',
    type: '(fraction: number) => void',
    about: 'Reports the item’s progress, from 0 to 1.',
    parameters: [{ name: 'fraction', type: 'number', optional: false, rest: false }],
  });
  expect(members.find(({ name }) => name === 'log')?.parameters).toEqual([
    { name: 'parts', type: 'unknown[]', optional: false, rest: true },
  ]);
  expect(members.find(({ name }) => name === 'index')).toMatchObject({
    type: 'number',
    parameters: null,
  });
});

test('splits several parameters, including generic and optional ones', () => {
  const source =
    'export interface Made {\n  at(place: Map<string, number>, again?: boolean): Promise<void>;\n}\n';
  expect(membersOf(source, 'Made')).toEqual([
    {
      name: 'at',
      type: '(place: Map<string, number>, again?: boolean) => Promise<void>',
      about: '',
      parameters: [
        { name: 'place', type: 'Map<string, number>', optional: false, rest: false },
        { name: 'again', type: 'boolean', optional: true, rest: false },
      ],
    },
  ]);
});

test('throws on a declaration that it cannot parse', () => {
  expect(() => membersOf('export interface Made {\n  [key: string]: number;\n}\n', 'Made')).toThrow(
    '[key: string]',
  );
  expect(() => membersOf('', 'Made')).toThrow('lack');
});
