import { expect, it } from 'vitest';
import { objectId } from '../../../../lib/ids.ts';
import { intervalsMax } from '../../../../protocol/limits.ts';
import type { Checkpoint } from '../../../../protocol/checkpoints/checkpoint.ts';
import { hexNumber, someIdentity, someJob } from '../../../testing/fake-jobs.ts';
import { trailOf } from './verification-trail.ts';

const at = (step: number, by: number, since?: number): Checkpoint => ({
  job: someJob,
  item: 0,
  round: 0,
  step,
  since,
  object: objectId(hexNumber(step)),
  by: someIdentity(by),
  signature: new Uint8Array(64),
});

it('retains a bounded number of evenly spaced checkpoints, and the one that was resumed from', () => {
  const base = at(50_000, 1, 0);
  let kept = [at(9_000, 1, 0), base];
  for (let n = 1; n <= 3_000; n++) {
    kept = trailOf(at(base.step + 4_000 * n, 2, base.step), kept);
    expect(kept.length - 1).toBeLessThanOrEqual(intervalsMax);
  }
  expect(kept[0]).toBe(base);
  const lengths = kept.slice(1).map(({ step }, place) => step - kept[place]!.step);
  expect(Math.max(...lengths)).toBeLessThan((2 * 4_000 * 3_000) / intervalsMax);
});

it('retains no trail in jobs that are not checked by intervals', () => {
  expect(trailOf(at(2, 1), [at(1, 1)])).toEqual([]);
});
