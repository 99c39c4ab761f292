import { expect, test } from 'vitest';
import { optionsFromEnvironment } from './options-from-environment.ts';
import { isReachable } from './reachability.ts';

test.each([
  [{}, false],
  [{ HOST: '::1', ORIGINS: 'http://localhost:5173,http://127.0.0.1:8787' }, false],
  [{ HOST: '0.0.0.0' }, true],
  [{ HOST: '::' }, true],
  [{ TRUST_PROXY: '1' }, true],
  [{ ORIGINS: 'http://localhost:5173,https://lull.example' }, true],
])('with %j, that others can reach the site is %s', (environment, expected) => {
  expect(isReachable(optionsFromEnvironment(environment))).toBe(expected);
});
