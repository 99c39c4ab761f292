import { expect, test } from 'vitest';
import { sized } from '../../harness/soak-size.ts';
import { compete } from './workloads.ts';

test('more submitters than cores, all in other groups, get about as many results', async () => {
  const { submitters, cores, itemMs } = sized({
    ci: { submitters: 6, cores: [1, 1], itemMs: 5_000 },
    soak: { submitters: 10, cores: [1, 1, 1], itemMs: 10_000 },
  });
  const shape = { seed: 'test', groupSize: cores.length, cores, itemMs };
  const { fewestToMost, usefulShare } = await compete(shape, { submitters }, 20 * itemMs);
  expect(fewestToMost).toBeGreaterThanOrEqual(0.5);
  expect(usefulShare).toBeGreaterThan(0.8);
});
