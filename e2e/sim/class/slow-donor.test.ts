import { expect, test } from 'vitest';
import { timeToName } from './slow-donor.ts';

test('a donor that becomes six times slower is named within 30 s, though parts are long', async () => {
  const shape = { seed: 'test', groupSize: 24, cores: [1, 7], itemMs: 100 };
  expect(await timeToName(shape, 40_000)).toBeLessThan(30_000);
});
