import { expect, test } from 'vitest';
import { seededRandom } from '../../kernel/testing/seeded-random.ts';
import { auditSampleSize, auditSamplesMax, drawSample } from './audit-sample.ts';

test.each([0.5, 0.05, 0.01, 0.0001])(
  'a share of %f wrong results passes all samples together less than 1 time in 20',
  (wrongMax) => {
    const misses = Array.from(
      { length: auditSamplesMax },
      (_, failed) => (1 - wrongMax) ** auditSampleSize(failed, wrongMax),
    );
    expect(misses.reduce((sum, miss) => sum + miss)).toBeLessThan(0.05);
  },
);

test('every item is drawn equally often, and none twice', () => {
  const random = seededRandom('sample');
  const samples = Array.from({ length: 5_000 }, () => drawSample(10, 3, () => random.fraction()));
  expect(samples.filter((sample) => new Set(sample).size !== 3)).toEqual([]);
  for (let item = 0; item < 10; item++)
    expect(samples.filter((sample) => sample.includes(item)).length / 5_000).toBeCloseTo(0.3, 1);
  expect(drawSample(3, 10, () => random.fraction())).toEqual([0, 1, 2]);
});
