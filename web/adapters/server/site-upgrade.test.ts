import { expect, test } from 'vitest';
import { wireVersion } from '../../protocol/limits.ts';
import { hasOtherWireVersion } from './site-upgrade.ts';

test.each([
  [`{"protocol":"${wireVersion + 1}.4","unknown":1}`, true],
  [`{"protocol":"${wireVersion}.99"}`, false],
  ['<h1>Bad gateway</h1>', false],
])('a site that answers %s has left this version behind: %s', async (body, expected) => {
  expect(await hasOtherWireVersion(async () => new Response(body))).toBe(expected);
});
