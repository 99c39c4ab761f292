import { expect, test, vi } from 'vitest';
import { VirtualClock } from '../../web/kernel/testing/virtual-clock.ts';
import { ActivityGate } from './activity-gate.ts';
import { PausableClock } from './pausable-clock.ts';
import { pausableTimers, type StartTimer } from './pausable-timers.ts';

test('timers keep their times through a pause, and do not tick during it', async () => {
  const real = new VirtualClock();
  const origin = real.now();
  const clock = new PausableClock(() => real.now() - origin);
  const outer = new ActivityGate(vi.fn<() => void>());
  const start = vi.fn<StartTimer>((ms, callback) => real.after(ms, callback));
  const { after, every } = pausableTimers(
    start,
    clock,
    new ActivityGate(vi.fn<() => void>(), outer),
  );
  const firedAt: number[] = [];
  const note = () => void firedAt.push(clock.now());
  after(50, note);
  after(350, note);
  every(100, note);
  const cancel = after(60, note);

  await real.advance(10);
  clock.pause();
  outer.close();
  await real.advance(300);
  expect(start).toHaveBeenCalledTimes(4);
  cancel();
  clock.resume();
  outer.open();
  await real.advance(380);
  expect(firedAt).toEqual([50, 100, 200, 300, 350]);
});
