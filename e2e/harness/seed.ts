// The source of a test's random choices, so that a failure can be repeated.
import type { Random } from '../../web/platform/ports.ts';
import { seededRandom } from '../../web/kernel/testing/seeded-random.ts';
import { sized } from './soak-size.ts';

/** The seed is fixed in CI and new in each soak, unless SEED sets it. */
export function testRandom(): Random & { readonly below: (count: number) => number } {
  const seed = process.env['SEED'] ?? sized({ ci: '1', soak: String(Date.now()) });
  console.log(`SEED=${seed}`);
  const random = seededRandom(seed);
  return { ...random, below: (count) => Math.floor(random.fraction() * count) };
}
