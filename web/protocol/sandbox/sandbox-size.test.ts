import { expect, test } from 'vitest';
import { sandboxMiB } from './sandbox-size.ts';

const MiB = 2 ** 20;

test.each([
  ['js', 'data', 464, 464],
  ['wasi', 'program', 464, 784],
  ['python', 'package', 504, 1_016],
] as const)('a %s sandbox with a %s takes %i MiB, and %i in WebKit', (runtime, role, ...sizes) => {
  const job = { runtime, shared: [{ role, path: 'x', bytes: 10 * MiB }] };
  expect([false, true].map((isWebKit) => sandboxMiB(job, 400 * MiB, isWebKit))).toEqual(sizes);
});
