import { expect, it } from 'vitest';
import { unreachableHint } from './unreachable-hint.ts';

it.each([
  ['http://localhost:8787', 'notebook.example', true],
  ['https://192.168.1.4', 'notebook.example', true],
  ['http://localhost:8787', '127.0.0.1', false],
  ['https://100.1.2.3', 'notebook.example', false],
  ['https://lull.example', 'notebook.example', false],
])('mentions the permission for %s from %s: %s', (site, page, isMentioned) => {
  expect(unreachableHint(site, page).includes('permission')).toBe(isMentioned);
});
