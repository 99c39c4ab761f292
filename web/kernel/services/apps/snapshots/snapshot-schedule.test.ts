import { expect, test } from 'vitest';
import type { AppLogCommand } from '../../../../protocol/app-schemas.ts';
import { VirtualClock } from '../../../testing/virtual-clock.ts';
import { SnapshotSchedule } from './snapshot-schedule.ts';

const commandOf = (mebibytes: number) =>
  ({
    kind: 'calls',
    calls: { calls: [{ length: mebibytes * 2 ** 20 }] },
  }) as unknown as AppLogCommand;

test('a postponed snapshot lets the app sleep, and becomes due before the log can fill', () => {
  const plan = new SnapshotSchedule(new VirtualClock());
  plan.onCommitted(commandOf(5));
  plan.begin()({ postponed: true });
  expect([plan.isPending, plan.isDue(false)]).toEqual([false, false]);
  plan.onCommitted(commandOf(20));
  expect([plan.isPending, plan.isDue(false), plan.mayPostpone]).toEqual([true, false, true]);
  plan.onCommitted(commandOf(10));
  expect([plan.isDue(false), plan.mayPostpone, plan.isFull(false)]).toEqual([true, false, false]);
});
