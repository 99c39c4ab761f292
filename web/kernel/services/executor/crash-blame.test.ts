import { expect, test } from 'vitest';
import { blameError, judgeCrash } from './crash-blame.ts';

test('a first crash leads to closer supervision, not to blame', () => {
  for (const cause of ['item-time', 'flood', 'garbled'] as const)
    expect(judgeCrash(cause, { careful: false, alone: false }, 2)).toEqual({
      blamed: false,
      watch: { careful: true, alone: false },
    });
});

test('blames the only item without a result immediately, without a rerun', () => {
  const watch = { careful: false, alone: false };
  for (const cause of ['item-time', 'flood', 'garbled'] as const)
    expect(judgeCrash(cause, watch, 1)).toEqual({ blamed: true, watch });
  expect(judgeCrash('unresponsive', watch, 1).blamed).toBe(false);
  expect(judgeCrash('unresponsive', { careful: false, alone: true }, 1).blamed).toBe(true);
});

test('blames an item that crashes its sandbox under supervision', () => {
  for (const cause of ['item-time', 'flood', 'garbled'] as const)
    expect(judgeCrash(cause, { careful: true, alone: false }, 2).blamed).toBe(true);
});

test('blames an item for an unresponsive frame only if it ran alone', () => {
  expect(judgeCrash('unresponsive', { careful: false, alone: false }, 2)).toEqual({
    blamed: false,
    watch: { careful: true, alone: true },
  });
  expect(judgeCrash('unresponsive', { careful: true, alone: false }, 2).blamed).toBe(false);
  expect(judgeCrash('unresponsive', { careful: true, alone: true }, 2).blamed).toBe(true);
});

test('states the time limit in the error for the submitter', () => {
  expect(blameError('item-time', 7, 1_500, '').message).toBe('The item took longer than 1.5 s.');
});
