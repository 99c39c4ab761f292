import { describe, expect, it, test } from 'vitest';
import { testBus } from '../../client/sdk/testing/test-bus.ts';
import {
  resultHealthSource,
  resultHealthOf,
  formatResultHealth,
  sampledObjectsMax,
  sampleEvenly,
  type ObjectHealth,
} from './result-health.ts';

const job = 'ab'.repeat(32);
const idOf = (n: number) => n.toString(16).padStart(64, '0');
const whole: ObjectHealth = {
  k: 2,
  n: 6,
  held: 6,
  online: 6,
  lossEstimate: 0.01,
  repairing: false,
};
const healthy = (online: number, held = online): ObjectHealth => ({
  ...whole,
  held,
  online,
  lossEstimate: 1 / (held + 1),
});

/**
 * A fake kernel whose job has `objects` result objects of one item each. Objects unknown to
 * `lookup` are missing.
 */
function kernelWith(objects: number, lookup: (n: number) => ObjectHealth, pageMax = 1_000) {
  const checked: number[] = [];
  const bus = testBus({
    'ledger listDecided': ({ from, max }: { from: number; max: number }) => ({
      spans: Array.from(
        { length: Math.max(0, Math.min(max, pageMax, objects - from)) },
        (_, i) => ({
          range: [from + i, from + i + 1],
          result: idOf(from + i),
        }),
      ),
    }),
    'blocks getHealth': ({ id }: { id: string }) => {
      const n = Number.parseInt(id, 16);
      checked.push(n);
      return { copies: 1, ...lookup(n) };
    },
  });
  return { bus: () => bus, checked };
}

describe('result health', () => {
  it('checks each object and reports the weakest', async () => {
    const { bus } = kernelWith(40, (n) => (n === 17 ? healthy(3) : whole));
    expect(await resultHealthSource(bus).of(job)).toMatchObject({
      objects: 40,
      checked: 40,
      unreadable: 0,
      short: 1,
      weakest: { online: 3 },
    });
  });

  it('checks an even, stable sample of thousands of objects', async () => {
    const { bus, checked } = kernelWith(5_000, () => whole);
    expect(await resultHealthSource(bus).of(job)).toMatchObject({
      objects: 5_000,
      checked: sampledObjectsMax,
    });
    const first = checked.splice(0);
    await resultHealthSource(bus).of(job);
    expect(checked).toEqual(first);
    expect([first[0], first.at(-1)! > 4_900, new Set(first).size]).toEqual([
      0,
      true,
      sampledObjectsMax,
    ]);
  });

  it('counts objects without a manifest as unreadable', async () => {
    const { bus } = kernelWith(2, () => {
      throw new Error('nobody has it');
    });
    expect(await resultHealthSource(bus).of(job)).toMatchObject({
      objects: 2,
      unreadable: 2,
      weakest: { held: 0, online: 0 },
    });
  });

  it('retries missing objects a few at a time until they are found', async () => {
    let back = false;
    const { bus, checked } = kernelWith(20, (n) => {
      if (n < 10 && !back) throw new Error('nobody has it');
      return whole;
    });
    const source = resultHealthSource(bus);
    expect((await source.of(job)).unreadable).toBe(10);
    expect(checked.splice(0)).toHaveLength(20);
    expect((await source.of(job)).unreadable).toBe(10);
    expect(checked.splice(0)).toHaveLength(14);
    back = true;
    for (const left of [6, 2, 0, 0]) expect((await source.of(job)).unreadable).toBe(left);
  });

  it('handles a job without results', async () => {
    expect(await resultHealthSource(kernelWith(0, () => whole).bus).of(job)).toEqual(
      resultHealthOf(0, []),
    );
  });
});

test('the weakest object has the fewest spare slices; ties go to the likelier loss', () => {
  const fragile = { ...healthy(4), lossEstimate: 0.5 };
  expect(resultHealthOf(3, [whole, healthy(4, 6), fragile]).weakest).toBe(fragile);
  expect(
    resultHealthOf(2, [
      { ...whole, k: 4, n: 16, held: 9, online: 9, lossEstimate: 0.001 },
      { ...whole, k: 1, n: 3, held: 1, online: 1, lossEstimate: 0.3 },
    ]).weakest?.k,
  ).toBe(1);
});

test('a sample of a short list is the entire list', () => {
  expect(sampleEvenly([1, 2, 3], 5)).toEqual([1, 2, 3]);
  expect(sampleEvenly([0, 1, 2, 3, 4, 5], 3)).toEqual([0, 2, 4]);
});

test.each([
  [resultHealthOf(1, [whole]), '1 object holds the results, and all are fully replicated.'],
  [
    resultHealthOf(
      40,
      Array.from({ length: 40 }, () => whole),
    ),
    '40 objects hold the results, and all are fully replicated.',
  ],
  [
    resultHealthOf(2, [{ ...whole, k: 1, n: 1, held: 1, online: 1 }]),
    '2 objects hold the results, and all of the 1 checked can be read.',
  ],
  [
    resultHealthOf(2, [whole, healthy(5)]),
    '2 objects hold the results, and all can be read; 1 needs more holders.',
  ],
  [
    resultHealthOf(3, [whole, healthy(5), healthy(4)]),
    '3 objects hold the results, and all can be read; 2 need more holders.',
  ],
  [
    resultHealthOf(2, [whole, healthy(1)]),
    '2 objects hold the results; 1 cannot be read until more holders come back online.',
  ],
  [
    resultHealthOf(900, [healthy(1), healthy(0), whole]),
    '900 objects hold the results; 2 of the 3 checked cannot be read until more holders come back online.',
  ],
  [
    resultHealthOf(900, [whole]),
    '900 objects hold the results, and all of the 1 checked are fully replicated.',
  ],
])('formats summary %#', (kept, words) => {
  expect(formatResultHealth(kept)).toBe(words);
});
