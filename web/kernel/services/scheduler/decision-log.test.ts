import { expect, test } from 'vitest';
import { decisionsPerJobMax } from '../../../protocol/jobs/scheduling-decisions.ts';
import { someJob } from '../../testing/fake-jobs.ts';
import { VirtualClock } from '../../testing/virtual-clock.ts';
import { DecisionLog } from './decision-log.ts';

test('routine claims do not displace rarer decisions', async () => {
  const clock = new VirtualClock();
  const log = new DecisionLog({ clock });
  log.add(someJob, { reason: 'preempted', range: [0, 1] });
  await clock.advance(1_000);
  for (let item = 1; item <= 500; item++)
    log.add(someJob, { reason: 'ahead', range: [item, item + 1] });
  expect(log.list(someJob)).toEqual([
    { reason: 'preempted', range: [0, 1], agoMs: 1_000, times: 1 },
    { reason: 'ahead', range: [500, 501], agoMs: 0, times: 500 },
  ]);
});

test('only the latest decisions are retained', () => {
  const log = new DecisionLog({ clock: new VirtualClock() });
  for (let item = 0; item < 100; item++)
    log.add(someJob, { reason: 'lost', range: [item, item + 1] });
  expect(log.list(someJob)).toHaveLength(decisionsPerJobMax);
  expect(log.list(someJob).at(-1)!.range).toEqual([99, 100]);
});
