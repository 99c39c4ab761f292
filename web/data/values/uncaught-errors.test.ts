import { expect, test } from 'vitest';
import { failsOnUncaught } from './uncaught-errors.ts';

test.each([
  ['export default (rows) => rows.forEach(async (row) => row.n)', true],
  ['export default async (rows) => rows.forEach(async (row) => row.n)', true],
  ['export default async (path, task) => void task.read(path)', true],
  ['export default (n) => n', false],
  ['export default (async (path, task) => (await task.text(path)).length)', false],
  [
    "addEventListener('unhandledrejection', () => {}); export default () => Promise.reject()",
    false,
  ],
])('%s is watched for uncaught errors: %s', (code, isWatched) => {
  expect(failsOnUncaught(code)).toBe(isWatched);
});
