import { expect, test } from 'vitest';
import cases from './unknown-names.json' with { type: 'json' };
import { nearestName } from './unknown-names.ts';

test.each(Object.entries(cases.nearest))('the name nearest to %s is %s', (name, nearest) =>
  expect(nearestName(name, cases.known) ?? null).toBe(nearest),
);
