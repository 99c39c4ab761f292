import { expect, it } from 'vitest';
import type { Result } from '../../client/api/types.ts';
import { checksFile } from './zip-entries.ts';

const unchecked: Result = { index: 0, value: { checked: 1 }, by: ['a', 'b'], tookMs: 2 };
const results: Result[] = [{ ...unchecked, checked: 'agreed' }];

it('a ZIP reports how each result was checked', () => {
  expect(new TextDecoder().decode(checksFile(results)[0]!.bytes)).toBe(
    'index,checked,by\r\n0,agreed,a b\r\n',
  );
  expect(checksFile([unchecked])).toEqual([]);
});
