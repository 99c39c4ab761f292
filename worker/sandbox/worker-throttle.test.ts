import { expect, test, vi } from 'vitest';
import { PausableClock } from './pausable-clock.ts';
import { WorkerThrottle } from './worker-throttle.ts';

function relay() {
  const clock = new PausableClock(() => 0);
  const sent: boolean[] = [];
  const onSuspended = vi.fn<() => void>();
  const throttle = new WorkerThrottle(clock, ({ on }) => sent.push(on), onSuspended);
  return { clock, sent, onSuspended, throttle };
}

test('the time limit runs until the Worker is suspended, and again after the throttle', () => {
  const { clock, sent, onSuspended, throttle } = relay();
  throttle.set(true);
  expect(clock.isPaused).toBe(false);
  throttle.accept({ t: 'suspended' });
  expect(clock.isPaused).toBe(true);
  expect(onSuspended).toHaveBeenCalledOnce();
  throttle.set(false);
  expect([clock.isPaused, sent]).toEqual([false, [true, false]]);
});

test('a Worker that has missed many throttles is released as soon as it responds', () => {
  const { clock, sent, onSuspended, throttle } = relay();
  for (const on of [true, false, true, false]) throttle.set(on);
  throttle.accept({ t: 'suspended' });
  expect([clock.isPaused, sent]).toEqual([false, [true, false]]);
  expect(onSuspended).not.toHaveBeenCalled();
});

test('code cannot stop its own time limit', () => {
  const { clock, throttle } = relay();
  expect([throttle.accept({ t: 'suspended' }), clock.isPaused]).toEqual([false, false]);
});
