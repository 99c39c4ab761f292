import { expect, test } from 'vitest';
import { itemRandom } from './random.ts';
import { seedGlobals } from './seeded-globals.ts';

function drawsOf(job: string) {
  const scope = {
    Math: { random: Math.random },
    crypto: { getRandomValues: (array: never) => array, randomUUID: () => '' },
  };
  seedGlobals(scope, itemRandom('a1'.repeat(32), 0), (key) => itemRandom(job.repeat(32), key));
  const bytes = String(scope.crypto.getRandomValues(new Uint8Array(16) as never));
  return [scope.crypto.randomUUID(), bytes, scope.Math.random()];
}

test('jobs with one seed share their random numbers, but no UUID or secret', () => {
  expect(drawsOf('b2')).toEqual(drawsOf('b2'));
  const other = drawsOf('c3');
  expect(drawsOf('b2').map((value, i) => value === other[i])).toEqual([false, false, true]);
});
