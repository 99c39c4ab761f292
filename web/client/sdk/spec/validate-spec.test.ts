import { expect, it } from 'vitest';
import { checkedExpiry } from '../argument-checks.ts';
import { checkSpec } from './validate-spec.ts';
import type { JobSpec } from '../../api/types.ts';

const spec: JobSpec = { name: 'a', code: 'export default (n) => n', inputs: { range: [0, 1] } };

it('accepts valid options', () => {
  for (const more of [
    {},
    {
      redundancy: 1,
      runtime: 'js',
      priority: -100,
      failuresMax: 0,
      limits: { itemMs: 1, totalMs: 1 },
      args: undefined,
    },
  ])
    expect(() => checkSpec({ ...spec, ...more } as JobSpec)).not.toThrow();
});

it.each([
  [{ name: ' ' }, 'bad-input', '"name" must be a string of 1 to 200 characters'],
  [{ name: 5 }, 'bad-input', '"name" must be a string of 1 to 200 characters'],
  [{ priority: 101 }, 'bad-input', '"priority" must be an integer from -100 to 100, not 101.'],
  [{ priority: '1' }, 'bad-input', '"priority" must be an integer from -100 to 100, not "1".'],
  [{ failuresMax: -1 }, 'bad-input', '"failuresMax" must be an integer from 0 to 10,000,000'],
  [{ limits: { itemMs: 0.5 } }, 'bad-input', 'limits.itemMs'],
  [{ colour: 'red' }, 'bad-input', 'Unknown option "colour".'],
  [{ limits: { cores: 2 } }, 'bad-input', 'Unknown option "limits.cores".'],
  [{ limits: { itemMS: 2 } }, 'bad-input', 'Did you mean "limits.itemMs"?'],
  [{ toString: 1 }, 'bad-input', 'Unknown option "toString".'],
  [{ comparator: 'x' }, 'not-built', 'There is no "comparator"'],
  [
    { redundancy: 9 },
    'bad-input',
    '"redundancy" must be an integer from 1 to 5, "adaptive", "intervals" or "audited", not 9.',
  ],
  [{ redundancy: 2, compare: { close: 0 } }, 'bad-input', '"compare.close" must be a number'],
  [{ redundancy: 1, compare: { close: 1e-9 } }, 'bad-input', 'add the redundancy "adaptive"'],
  [{ redundancy: 'intervals' }, 'bad-input', 'is for compiled programs'],
  [{ redundancy: 2, compare: { close: 1e-9, sameEngine: true } }, 'bad-input', 'exactly one of'],
  [{ redundancy: 2, compare: null }, 'bad-input', '"compare" must be an object'],
  [
    { redundancy: 2, compare: { module: '(a, b) => a === b' } },
    'bad-input',
    'the source of an ES module',
  ],
  [{ runtime: 'cobol' }, 'bad-input', '"runtime" must be one of js, python, wasi, not "cobol".'],
  [{ packages: [] }, 'bad-input', '"packages" needs the runtime python.'],
  [{ shared: { 'bad\udcff': 'x' } }, 'bad-input', 'is not UTF-8'],
  [{ shared: { '../secret': 'x' } }, 'bad-input', 'Invalid shared file path "../secret"'],
  [{ shared: { ['a'.repeat(251)]: 'x' } }, 'bad-input', '251 characters, but the limit is 250'],
  [{ limits: { totalMs: 0 } }, 'bad-input', '"limits.totalMs" must be an integer from 1 to'],
  [
    { limits: { memoryMiB: 0 } },
    'bad-input',
    '"limits.memoryMiB" must be an integer from 1 to 16,384',
  ],
  [{ limits: null }, 'bad-input', '"limits" must be an object'],
  [{ limits: 5 }, 'bad-input', '"limits" must be an object'],
  [{ code: undefined }, 'bad-input', '"code" must be a function, its source'],
  [{ code: 42 }, 'bad-input', '"code" must be a function'],
  [{ reduce: () => 0 }, 'bad-input', '"reduce" must be the source of a module'],
  [{ open: 'yes' }, 'bad-input', '"open" must be a boolean, not "yes".'],
  [{ signal: new AbortController() }, 'bad-input', '"signal" must be an AbortSignal'],
  [{ expiresAt: '2030-01-01' }, 'bad-input', '"expiresAt" must be a Date'],
])('%j is refused as %s: %s', (more, code, message) => {
  expect(() => checkSpec({ ...spec, ...(more as object) })).toThrow(
    expect.objectContaining({ code, message: expect.stringContaining(message) }),
  );
});

it.each([undefined, null, 'job', 7])('rejects %j as a job', (given) => {
  expect(() => checkSpec(given as never)).toThrow(
    'A job must be an object: { name, code, inputs }.',
  );
});

it('requires an expiry in the future and within 90 days', () => {
  expect(checkedExpiry(spec, 1_000)).toBe(1_000 + 14 * 86_400_000);
  expect(() => checkedExpiry({ ...spec, expiresAt: new Date(5) }, 10)).toThrow(
    'must be in the future',
  );
  expect(() => checkedExpiry({ ...spec, expiresAt: new Date(NaN) }, 10)).toThrow(
    'must be in the future',
  );
  expect(() => checkedExpiry({ ...spec, expiresAt: new Date(91 * 86_400_000) }, 0)).toThrow(
    'at most 90 days',
  );
});
