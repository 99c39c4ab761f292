import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { Scope } from './scope.ts';
import { Timer } from './timer.ts';

test.each([
  ['start', 10, [20]],
  ['start', 30, [20]],
  ['startWithin', 10, [10]],
  ['startWithin', 30, [20]],
  ['startWithin', Infinity, [20]],
  ['restart', 30, [30]],
  ['restart', -5, [0]],
  ['restart', Infinity, []],
] as const)('with a call due in 20 ms, %s(%d) runs it at %j', async (method, ms, expected) => {
  const clock = new VirtualClock();
  const began = clock.now();
  const times: number[] = [];
  const timer = new Timer(clock, () => times.push(clock.now() - began));
  timer.start(20);
  timer[method](ms);
  await clock.advance(100);
  expect(times).toEqual(expected);
});

test('can be started again from its own call, until it is cancelled', async () => {
  const clock = new VirtualClock();
  let calls = 0;
  const timer: Timer = new Timer(clock, () => {
    calls++;
    timer.start(10);
  });
  timer.start(10);
  await clock.advance(35);
  timer.cancel();
  await clock.advance(100);
  expect(calls).toBe(3);
});

test('does not run after its scope has closed', async () => {
  const clock = new VirtualClock();
  const scope = new Scope(clock);
  let calls = 0;
  const timer = new Timer(scope, () => calls++);
  timer.start(10);
  await scope.close();
  await clock.advance(100);
  expect(calls).toBe(0);
});
