import { expect, test } from 'vitest';
import { sized } from '../../harness/soak-size.ts';
import { serviceCatalogue } from '../../../web/kernel/service-catalogue.ts';
import { SeededRng } from '../seeded-rng.ts';
import { patchHandler } from '../testing/plants.ts';
import { blocksContract } from '../../../web/protocol/contracts/blocks.ts';
import { checkDurability } from './run.ts';

const seeds = Array.from({ length: sized({ ci: 8, soak: 300 }) }, (_, n) => String(n));

test.each(seeds)('data survives what its level promises, seed %s', async (seed) => {
  expect((await checkDurability(seed)).loss).toBeUndefined();
});

test.each([
  ['replicated', 2, 'donor', blocksContract.storeSlice],
  ['remote', 1, 'donor', blocksContract.backUpObjects],
  ['backed-up', 1, 'store node', blocksContract.backUpObjects],
] as const)(
  "the level '%s' holds, but not if stores acknowledge what they do not keep",
  async (level, groupSize, other, operation) => {
    const plan = { kind: 'file', bytes: 100, groupSize, tabs: ['visitor', other] } as const;
    expect(await checkDurability(level, plan)).toEqual({ level, loss: undefined });

    const plant = patchHandler(operation, () => () => ({})).service!;
    const services = new Map(serviceCatalogue).set('blocks', (context) => {
      const tab = { storage: context.platform.storage, draw: new SeededRng(level) };
      return plant('blocks', serviceCatalogue.get('blocks')!, tab)(context);
    });
    expect(await checkDurability(level, plan, services)).toEqual({
      level,
      loss: expect.any(String),
    });
  },
);
