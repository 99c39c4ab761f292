// An app whose keepers' machines are overloaded, on full kernels with a virtual clock.
import { expect, test } from 'vitest';
import { MainThread } from '../../../kernel/testing/main-thread.ts';
import { seededRandom } from '../../../kernel/testing/seeded-random.ts';
import { TabClock } from '../../../kernel/testing/tab-clock.ts';
import { hostTestApp, upTo } from '../testing/hosted-app.ts';

/** An app with three replicas that has had one call, and has fallen asleep since. */
async function sleepingApp() {
  const hosted = await hostTestApp(3, { replicas: 3 });
  await hosted.done(hosted.app.call(1));
  await hosted.clock.advance(70_000);
  expect(hosted.donors.map(({ sandbox }) => sandbox.alive())).not.toContain(1);
  return hosted;
}

/** An app whose keepers, after `starve`, get the processor for moments up to `stallMs` apart. */
async function starvableApp() {
  const tabClocks: TabClock[] = [];
  const hosted = await hostTestApp(3, { replicas: 3 }, 'first', 24, (world) => {
    const clock = new TabClock(world);
    tabClocks.push(clock);
    return { clock, transport: (plain) => new MainThread(clock, 0).wrap(plain) };
  });
  const random = seededRandom('stalls');
  const stall = (tab: TabClock, stallMs: number) => {
    tab.freeze();
    hosted.clock.after(stallMs * random.fraction(), () => {
      tab.thaw();
      hosted.clock.after(20, () => stall(tab, stallMs));
    });
  };
  const starve = (stallMs: number) => tabClocks.forEach((tab) => stall(tab, stallMs));
  return { ...hosted, starve };
}

test('keepers that are slow to load the code allow it more time', async () => {
  const { app, donors, done } = await sleepingApp();
  for (const { sandbox } of donors) sandbox.loadMs = 10_000;
  expect(await done(app.call(2))).toBe(2);
});

test('a caller is told that the code loads on no keeper', async () => {
  const { app, donors, done } = await sleepingApp();
  for (const { sandbox } of donors) sandbox.loadMs = Infinity;
  await expect(done(app.call(2))).rejects.toThrow('did not finish loading');
});

test('a move without a target passes over a donor on which the code does not load', async () => {
  const { app, donors, done, primary } = await hostTestApp(3, { replicas: 2 });
  await done(app.call(1));
  const [, follower] = app.info!.members;
  donors.find(({ peer }) => !app.info!.members.includes(peer))!.sandbox.loadMs = Infinity;
  await done(app.move());
  expect(await done(app.call(2))).toBe(2);
  expect(primary().peer).toBe(follower);
});

test('keepers whose tabs stall for seconds keep a primary, and answer every call', async () => {
  const { app, clock, done, starve } = await starvableApp();
  await done(app.call('size'));
  starve(4_000);
  for (const n of upTo(10)) {
    await clock.advance(5_000);
    expect(await done(app.call(n))).toBe(n);
  }
});
