import { expect, test } from 'vitest';
import { satisfiesRange } from './node-version.mjs';

test.each([
  ['20.15.1', false],
  ['20.19.0', true],
  ['20.20.2', true],
  ['21.7.3', false],
  ['22.11.0', false],
  ['22.12.0', true],
  ['25.0.0', true],
])('Node %s: %s', (version, isEnough) => {
  expect(satisfiesRange(version, '^20.19.0 || >=22.12.0')).toBe(isEnough);
});
