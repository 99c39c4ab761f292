import { describe, expect, it } from 'vitest';
import { Scope } from './scope.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { ByteThrottle } from './byte-throttle.ts';

describe('a throttle', () => {
  it('passes a burst immediately, and the rest in order at its rate', async () => {
    const clock = new VirtualClock();
    const throttle = new ByteThrottle(new Scope(clock), 1_000, 500);
    const began = clock.now();
    const passed: [number, number][] = [];
    for (const bytes of [300, 200, 100, 1_000, 50])
      void throttle.pass(bytes).then(() => passed.push([bytes, clock.now() - began]));
    await clock.advance(5_000);
    expect(passed).toEqual([
      [300, 0],
      [200, 0],
      [100, 100],
      [1_000, 1_100],
      [50, 1_150],
    ]);
    expect(throttle.rate()).toBeCloseTo(230);
    await clock.advance(5_000);
    expect(throttle.rate()).toBe(0);
    // Idle time refills the burst allowance, up to its limit.
    const again = clock.now();
    await throttle.pass(500);
    expect(clock.now()).toBe(again);
  });

  it('releases all waiters when its scope closes', async () => {
    const clock = new VirtualClock();
    const scope = new Scope(clock);
    const throttle = new ByteThrottle(scope, 1, 0);
    let through = 0;
    for (let i = 0; i < 3; i++) void throttle.pass(1_000_000).then(() => through++);
    await clock.advance(10);
    await scope.close();
    await clock.advance(0);
    expect(through).toBe(3);
  });
});
