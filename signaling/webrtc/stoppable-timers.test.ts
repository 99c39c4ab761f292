import { describe, expect, test } from 'vitest';
import { StoppableTimers } from './stoppable-timers.ts';
import { until } from '../testing/client.ts';

describe('stoppable timers', () => {
  test('track the timers started inside, and their successors, but no others', async () => {
    const timers = new StoppableTimers();
    const real = globalThis.setTimeout;
    let ticks = 0;
    let outside = 0;
    const tick = () => {
      ticks++;
      setTimeout(tick, 1);
    };
    timers.track(tick);
    expect(globalThis.setTimeout).toBe(real);
    await until(() => ticks > 5, 'a few ticks');
    timers.stop();
    const at = ticks;
    setTimeout(() => outside++, 20);
    await until(() => outside === 1, 'a timer of our own');
    expect(ticks).toBe(at);
    expect(globalThis.setTimeout).toBe(real);
  });
});
