import { expect, test } from 'vitest';
import { TabClock } from '../../kernel/testing/tab-clock.ts';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { AwakeClock } from './awake-clock.ts';

test('it counts work that nobody observes, and at most 2 s of a sleep', async () => {
  const world = new VirtualClock();
  const tab = new TabClock(world);
  const clock = new AwakeClock(tab, () => true);
  const start = clock.now();
  await world.advance(60_000);
  expect(clock.now() - start).toBe(60_000);
  tab.freeze();
  await world.advance(3_600_000);
  tab.thaw();
  await world.advance(10_000);
  expect(clock.now() - start).toBe(72_000);
});
