// What follows when an app becomes slow or begins to fail, on full kernels with a virtual clock.
import { expect, test } from 'vitest';
import { hostTestApp } from '../testing/hosted-app.ts';

async function calledApp(donorCount: number, replicas: number) {
  const hosted = await hostTestApp(donorCount, { replicas });
  const { app, clock, done, donors } = hosted;
  for (const { sandbox } of donors) sandbox.reportedMs = 30;
  const callFor = async (seconds: number, value = 'size') => {
    for (let second = 0; second < seconds; second++) {
      await done(app.call(value).catch(() => undefined));
      await clock.advance(1_000);
    }
  };
  await callFor(40);
  return { ...hosted, callFor };
}

test.each([3, 1])(
  'an app with %d replicas leaves a primary that becomes slow',
  async (replicas) => {
    const { app, done, primary, callFor } = await calledApp(3, replicas);
    const slow = primary();
    await done(app.call('before'));
    slow.sandbox.reportedMs = 600;
    await callFor(15);
    expect(primary()).not.toBe(slow);
    expect(await done(app.call('all'))).toEqual(['before']);
    expect(await done(slow.lull.app(app.id).findings())).toMatchObject([
      { donor: slow.kernel.self.identity, measure: 'time', ongoing: false },
    ]);
    expect(app.info!.members).toHaveLength(replicas);

    slow.sandbox.reportedMs = 30;
    await done(app.move(slow.peer));
    await callFor(4);
    expect(primary()).toBe(slow);
  },
);

test('calls that become slow everywhere do not keep the app moving', async () => {
  const { donors, primary, callFor } = await calledApp(2, 2);
  for (const { sandbox } of donors) sandbox.reportedMs = 600;
  const primaries = [primary()];
  for (let second = 0; second < 60; second++) {
    await callFor(1);
    if (primary() !== primaries.at(-1)) primaries.push(primary());
  }
  expect(primaries).toHaveLength(2);
});

test('an app that begins to throw gets a finding, and stays where it is', async () => {
  const { app, done, primary, callFor } = await calledApp(2, 2);
  const before = primary();
  // A page that is opened later starts from the app's whole past.
  expect(await done(app.findings())).toEqual([]);
  await callFor(12, 'throw');
  expect(await done(app.findings())).toMatchObject([
    { measure: 'failures', sentence: '12 calls between #40 and #51 fail, far more than before.' },
  ]);
  expect(primary()).toBe(before);
});
