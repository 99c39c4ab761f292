// How long apps stay: full kernels on a virtual clock.
import { expect, test, vi } from 'vitest';
import { unwrap } from '../../../lib/outcome.ts';
import { hostTestApp, upTo } from '../testing/hosted-app.ts';

type World = Awaited<ReturnType<typeof hostTestApp>>;

const dayMs = 24 * 3_600_000;

/** Moves the date in small steps, because nothing expires soon after a jump. */
async function passDays({ clock }: World, days: number): Promise<void> {
  const wall = clock.wall.bind(clock);
  let aheadMs = 0;
  vi.spyOn(clock, 'wall').mockImplementation(() => wall() + aheadMs);
  for (; aheadMs < days * dayMs; aheadMs += 0.9 * dayMs) await clock.advance(3_000);
}

test('only an explicit date deletes an app, and one without it still saves, restarts and upgrades', async () => {
  const world = await hostTestApp(2, { replicas: 2, shared: { notes: new Blob(['A']) } });
  const { app, done, clock, group, owner, donors, start } = world;
  const expiresAt = new Date(clock.wall() + 2 * dayMs);
  const dated = await done(owner.lull.host('first', { expiresAt }));
  expect([app.info!.expiresAt, dated.info!.expiresAt]).toEqual([null, expiresAt.getTime()]);
  await done(app.call(1));
  await passDays(world, 20);
  await expect(done(dated.call(1))).rejects.toMatchObject({ code: 'not-found' });

  await done(app.call(2));
  await clock.advance(120_000);
  expect(app.info!.problem).toBe('');
  for (const donor of donors) await group.crash(donor);
  for (const { name } of donors) await start(name);
  await clock.until(() => app.info!.problem === '', 60_000);
  await done(app.upgrade('second'));
  expect(await done(app.call('all'))).toEqual([1, 2]);
  expect(await done(app.call({ read: 0 }))).toBe('A'.charCodeAt(0));
});

test('a keeper with its most apps gives up only an overdue one for a new app, the oldest first', async () => {
  const world = await hostTestApp(1);
  const { app: oldest, done, owner } = world;
  const host = () => done(owner.lull.host('first'));
  const others = [];
  for (const _ of upTo(7)) others.push(await host());
  await expect(host()).rejects.toThrow('No donor is available');
  await passDays(world, 16);
  for (const app of [await host(), ...others]) expect(await done(app.call(1))).toBe(1);
  await expect(done(oldest.call(1))).rejects.toMatchObject({ code: 'unreachable' });
});

test('the saved state of an app goes when it ends', async () => {
  const { app, done, clock, donors } = await hostTestApp(2);
  const objects = async () => unwrap(await donors[0]!.storage.keys('objects', '')).length;
  const withoutState = await objects();
  await done(app.call(1));
  await clock.until(async () => (await objects()) > withoutState, 60_000);
  await clock.advance(5_000);
  await done(app.end());
  await clock.advance(5_000);
  expect(await objects()).toBe(withoutState);
});
