import { expect, test } from 'vitest';
import { defaultLimits } from './default-limits.ts';
import { usableCores } from './usable-cores.ts';

test.each([
  [4, null, 3, 1_024],
  [8, null, 7, 1_024],
  [8, 2_048, 4, 512],
  [16, 4_096, 8, 1_024],
  [32, null, 31, 4_096],
  [32, 8_192, 31, 4_096],
  [96, null, 56, 12_288],
  [96, 8_192, 56, 12_288],
])(
  '%i cores with %s MiB reported run %i workers in %i MiB',
  (cores, reported, usable, memoryMiB) => {
    const limits = defaultLimits(cores, reported);
    expect([usableCores(limits, cores), limits.memoryMiB]).toEqual([usable, memoryMiB]);
  },
);
