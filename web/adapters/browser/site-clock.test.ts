import { expect, test } from 'vitest';
import { VirtualClock } from '../../kernel/testing/virtual-clock.ts';
import { SiteClock } from './site-clock.ts';

const day = 86_400_000;

async function open(ahead: { machine: number; site: number | undefined }) {
  const time = new VirtualClock();
  const clock = new SiteClock(time, () => time.wall() + ahead.machine);
  await clock.follow(async () =>
    ahead.site === undefined ? undefined : { server: time.wall() + ahead.site, others: null },
  );
  return { time, clock, ahead };
}

test.each([
  { machine: 31 * day, site: 0 },
  { machine: 0, site: 31 * day },
])('one clock that is ahead does not advance the earliest time: %o', async (ahead) => {
  const { time, clock } = await open(ahead);
  expect(clock.earliestWall()).toBe(time.wall());
});

test('a system clock that is set back while the page is open is corrected', async () => {
  const { time, clock, ahead } = await open({ machine: 0, site: 0 });
  ahead.machine = -3 * day;
  await time.advance(10_000);
  expect(clock.wall()).toBe(time.wall());
});

test('a site that was silent, and then wrong, is asked again', async () => {
  const { time, clock, ahead } = await open({ machine: 0, site: undefined });
  expect(clock.earliestWall()).toBeUndefined();
  for (ahead.site of [31 * day, 0]) {
    await time.advance(60_000);
    expect(clock.wall()).toBe(time.wall() + ahead.site);
  }
});
