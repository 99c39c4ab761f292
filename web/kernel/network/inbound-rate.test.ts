import { expect, test } from 'vitest';
import { VirtualClock } from '../testing/virtual-clock.ts';
import { InboundRate } from './inbound-rate.ts';

test('remembers the peak rate, which decays over minutes', async () => {
  const clock = new VirtualClock();
  const rate = new InboundRate(clock);
  expect(rate.peak()).toBe(0);
  const come = async (bytesPerSecond: number, seconds: number) => {
    for (let i = 0; i < 10 * seconds; i++) {
      rate.add(bytesPerSecond / 10);
      await clock.advance(100);
    }
  };
  await come(100_000, 5);
  expect(rate.peak()).toBe(100_000);
  await come(1_000_000, 2);
  expect(rate.peak()).toBe(1_000_000);
  await come(100_000, 5);
  expect(rate.peak()).toBeGreaterThan(900_000);
  await clock.advance(600_000);
  expect(rate.peak()).toBeLessThan(2_000);
  expect(rate.peak()).toBeGreaterThan(500);
});
