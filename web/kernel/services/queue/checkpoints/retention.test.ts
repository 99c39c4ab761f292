import fc from 'fast-check';
import { expect, test } from 'vitest';
import { identityId, jobId, objectId } from '../../../../lib/ids.ts';
import {
  computeTimeByDonor,
  type Checkpoint,
} from '../../../../protocol/checkpoints/checkpoint.ts';
import { furthestCheckpoints, runSegmentEnds } from './retention.ts';

const hex = (digit: number) => digit.toString(16).repeat(64);
const checkpoint = ([by, step, object]: readonly number[]): Checkpoint => ({
  job: jobId(hex(1)),
  item: 0,
  round: 0,
  step: step!,
  object: objectId(hex(object!)),
  by: identityId(hex(by!)),
  signature: new Uint8Array(64),
});

test('retains the furthest checkpoint and the furthest of another donor', () => {
  const kept = furthestCheckpoints(
    [
      [1, 10, 1],
      [1, 30, 2],
      [2, 20, 3],
      [3, 5, 4],
      [1, 25, 5],
    ].map(checkpoint),
  );
  expect(kept.map(({ step }) => step)).toEqual([30, 20]);
  expect(
    furthestCheckpoints(
      [
        [1, 10, 9],
        [2, 10, 3],
      ].map(checkpoint),
    )[0]!.object,
  ).toBe(hex(3));
});

test('retains the same checkpoints regardless of order and batching', () => {
  const some = fc.array(fc.tuple(fc.nat(4), fc.nat(6), fc.nat(15)), { maxLength: 12 });
  const names = (kept: readonly Checkpoint[]) =>
    kept.map(({ by, step, object }) => `${by} ${step} ${object}`);
  fc.assert(
    fc.property(
      some.chain((all) =>
        fc.tuple(fc.constant(all), fc.shuffledSubarray(all, { minLength: all.length })),
      ),
      ([all, shuffled]) => {
        const oneByOne = shuffled.reduce<Checkpoint[]>(
          (kept, one) => furthestCheckpoints([...kept, checkpoint(one)]),
          [],
        );
        expect(names(oneByOne)).toEqual(names(furthestCheckpoints(all.map(checkpoint))));
      },
    ),
  );
});

test('retains the end of each run segment, also when a donor returns', () => {
  const told = [
    [1, 10, 1],
    [1, 12, 2],
    [2, 30, 3],
    [2, 52, 4],
    [1, 60, 5],
  ].map(checkpoint);
  const oneByOne = told.reduce<Checkpoint[]>((kept, one) => runSegmentEnds([...kept, one]), []);
  expect(computeTimeByDonor(oneByOne)).toEqual([
    { by: hex(1), ms: 12 },
    { by: hex(2), ms: 40 },
    { by: hex(1), ms: 8 },
  ]);
});
