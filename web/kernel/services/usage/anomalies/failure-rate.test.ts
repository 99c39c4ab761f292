import { expect, test } from 'vitest';
import { seededRandom } from '../../../testing/seeded-random.ts';
import { FailureRate } from './failure-rate.ts';

function monitor(seed: string) {
  const [rate, random] = [new FailureRate(), seededRandom(seed)];
  let calls = 0;
  /** Adds calls one by one, of which about `share` fail. */
  return (count: number, share: number) => {
    for (let n = 0; n < count; n++) rate.add([calls, ++calls], Number(random.fraction() < share));
    return rate.findings();
  };
}

test.each([0, 0.01, 0.2, 0.5, 1])('a steady share of %d failures is no finding', (share) => {
  for (let seed = 0; seed < 20; seed++) expect(monitor(`${seed}`)(5_000, share)).toEqual([]);
});

test('calls that begin to fail are found within ten, and never become normal', () => {
  const call = monitor('broken');
  call(100, 0);
  expect(call(10, 1)).toMatchObject([{ items: 10, range: [100, 110], ongoing: true }]);
  expect(call(10_000, 1)).toMatchObject([{ items: 10_010, ongoing: true }]);
  expect(call(200, 0)).toMatchObject([{ range: [100, 10_110], ongoing: false }]);
});

test('a rise above a usual share of failures is found', () => {
  const call = monitor('worse');
  call(1_000, 0.05);
  expect(call(100, 0.5)).toMatchObject([{ ongoing: true }]);
});
