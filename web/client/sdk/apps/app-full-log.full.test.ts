// An app whose log has grown to its limits: full kernels on a virtual clock.
import { expect, test } from 'vitest';
import { hostTestApp } from '../testing/hosted-app.ts';

const large = 'x'.repeat(125_000);

test('an app that cannot be saved refuses calls with the cause once its log is full, and loses nothing', async () => {
  const { app, done, clock, donors } = await hostTestApp(1);
  const guest = donors[0]!.lull.app(app.id);
  let size = (await done(guest.call('spoil'))) as number;
  const filling = async () => {
    for (;;) size = (await guest.call(large)) as number;
  };
  await expect(done(filling())).rejects.toMatchObject({
    code: 'refused',
    message: expect.stringMatching(/log is full.*contains a function/),
  });
  await clock.until(() => app.info!.asleep, 120_000);
  expect(size).toBeGreaterThan(500);
  expect(await done(app.call('size'))).toBe(size);
});
