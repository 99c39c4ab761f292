import { describe, expect, it } from 'vitest';
import { estimateDuration, lifeWarning } from './duration-estimate.ts';
import { firstMiddleLast } from '../../../lib/collections/first-middle-last.ts';
import { pickTrialItems, type ObjectHeadReader } from './trial-items.ts';

describe('the duration estimate', () => {
  it('warns if it exceeds the default or the chosen time for which the job is kept', () => {
    const dayMs = 86_400_000;
    expect([lifeWarning(13 * dayMs, null), lifeWarning(20 * dayMs, 30 * dayMs)]).toEqual(['', '']);
    expect(lifeWarning(15 * dayMs, null)).toMatch(/14 days .* extends it/);
    expect(lifeWarning(3 * dayMs, 2 * dayMs)).toMatch(/2 days .* deleted unfinished/);
  });

  it('divides the items among the cores and keeps a minimum uncertainty', () => {
    const message = estimateDuration(900, [100, 100, 100], 9)!;
    expect(message.likelyMs).toBeCloseTo(1_500 + 10_000 / 0.9, 0);
    expect(message.fromMs).toBeLessThan(message.likelyMs * 0.8);
    expect(message.toMs).toBeGreaterThan(message.likelyMs * 1.3);
    expect(estimateDuration(10, [100], 100)!.likelyMs).toBeCloseTo(1_500 + 100 / 0.9, 0);
  });

  it('is null without cores or trial items', () => {
    expect([
      estimateDuration(10, [], 4),
      estimateDuration(10, [1], 0),
      estimateDuration(0, [1], 4),
    ]).toEqual([null, null, null]);
  });
});

describe('trial items', () => {
  const noObject: ObjectHeadReader = () => Promise.reject(new Error('not asked for'));
  const noItems = () => Promise.reject(new Error('not asked for'));
  it('are the first, middle and last, without duplicates', () => {
    expect([1, 2, 3, 100].map(firstMiddleLast)).toEqual([[0], [0, 1], [0, 1, 2], [0, 49, 99]]);
  });
  it('are taken from ranges and lists', async () => {
    expect(await pickTrialItems({ range: [10, 21] }, noObject, noItems)).toEqual({
      indices: [0, 5, 10],
      values: [10, 15, 20],
      of: 11,
    });
    expect(await pickTrialItems({ items: ['a', 'b'] }, noObject, noItems)).toEqual({
      indices: [0, 1],
      values: ['a', 'b'],
      of: 2,
    });
    const made = (body: string) => Promise.resolve(Array.from(body));
    expect(await pickTrialItems({ generator: 'yield' }, noObject, made)).toEqual({
      indices: [0, 2, 4],
      values: ['y', 'e', 'd'],
      of: 5,
    });
  });
  it('span a small file, and are the first complete lines of a large one', async () => {
    const small = new File(['a\nb\nc\nd\ne\n'], 's.txt');
    expect(await pickTrialItems({ file: small, chunkBytes: null }, noObject, noItems)).toEqual({
      indices: [0, 2, 4],
      values: ['a', 'c', 'e'],
      of: 5,
    });
    const large = new File(
      [Array.from({ length: 120_000 }, (_, i) => `line ${String(i).padStart(6, '0')}`).join('\n')],
      'l.txt',
    );
    const tried = await pickTrialItems({ file: large, chunkBytes: null }, noObject, noItems);
    expect(tried).toMatchObject({
      indices: [0, 1, 2],
      values: ['line 000000', 'line 000001', 'line 000002'],
    });
    expect(Math.abs(tried.of! - 120_000)).toBeLessThan(1_200);
    const oneLine = new File(['x'.repeat(2_000_000)], 'x.txt');
    await expect(
      pickTrialItems({ file: oneLine, chunkBytes: null }, noObject, noItems),
    ).rejects.toThrow('too long for a trial');
  });
  it('are bytes for a chunked file', async () => {
    const file = new File([new Uint8Array(5_000).map((_, i) => i)], 'b.bin');
    const { indices, values, of } = await pickTrialItems(
      { file, chunkBytes: 2_048 },
      noObject,
      noItems,
    );
    expect([indices, of, values.map((value) => (value as Uint8Array).length)]).toEqual([
      [0, 1, 2],
      3,
      [2_048, 2_048, 904],
    ]);
  });
  it('are the first items of an object', async () => {
    const bytes = new TextEncoder().encode('x\ny\n');
    const head: ObjectHeadReader = () => Promise.resolve({ bytes, size: 4 });
    expect(await pickTrialItems({ object: 'ab', chunkBytes: null }, head, noItems)).toMatchObject({
      values: ['x', 'y'],
    });
    expect(await pickTrialItems({ object: 'ab', chunkBytes: 2 }, head, noItems)).toMatchObject({
      indices: [0, 1],
      of: 2,
    });
  });
  it('are refused with a message if the data is not text', async () => {
    const file = new File([Uint8Array.of(0x50, 0x4b, 0, 0)], 'a.zip');
    await expect(pickTrialItems({ file, chunkBytes: null }, noObject, noItems)).rejects.toThrow(
      'Line 1 contains a NUL byte',
    );
  });
});
