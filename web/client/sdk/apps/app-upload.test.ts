// An app's large files are sent while it runs, on full kernels with a virtual clock.
import { expect, test } from 'vitest';
import { SharedUplink } from '../../../kernel/testing/shared-uplink.ts';
import { hostTestApp } from '../testing/hosted-app.ts';

const mebibyte = 2 ** 20;
const atlas = new Uint8Array(20 * mebibyte).map((_, at) => at / mebibyte);

/** An owner who needs 10 s to send the file once, and three keepers. */
async function slowOwner() {
  const { start, clock, done, group, owner, donors } = await hostTestApp(3);
  const uplink = new SharedUplink(clock, 2_000);
  const slow = await start('slow', { transport: (plain) => uplink.wrap(plain) });
  await group.joined([owner, ...donors, slow], 3);
  const leave = () => group.crash(slow);
  const copiesSent = () => uplink.sentBytes / atlas.length;
  return {
    network: group.network,
    lull: slow.lull,
    other: owner.lull,
    clock,
    done,
    leave,
    copiesSent,
  };
}

test('an app answers before a fifth of its file is sent, and the file is sent once', async () => {
  const { lull, other, done, leave, copiesSent } = await slowOwner();
  const app = await done(lull.host('first', { shared: { atlas }, access: 'anybody' }));
  expect(await done(app.call({ read: 9 * mebibyte }))).toBe(9);
  expect(copiesSent()).toBeLessThan(0.2);
  await done(app.uploaded());
  expect(copiesSent()).toBeLessThan(1.2);
  await leave();
  expect(await done(other.app(app.id).call({ read: 19 * mebibyte }))).toBe(19);
});

test('an upgrade takes effect only when its file no longer depends on the owner', async () => {
  const { lull, other, done, leave, copiesSent } = await slowOwner();
  const app = await done(lull.host('first', { access: 'anybody' }));
  await done(app.upgrade('second', { shared: { atlas } }));
  expect(copiesSent()).toBeLessThan(1.2);
  await leave();
  expect(await done(other.app(app.id).call({ read: 19 * mebibyte }))).toBe(19);
});

test('the upload ends with the app', async () => {
  const { lull, clock, done, copiesSent } = await slowOwner();
  const app = await done(lull.host('first', { shared: { atlas } }));
  await done(app.end());
  await done(app.uploaded());
  await clock.advance(10_000);
  expect(copiesSent()).toBeLessThan(0.5);
});

test('a call fails while the chunk that it reads is tampered with, and succeeds afterwards', async () => {
  const { network, lull, done } = await slowOwner();
  const app = await done(lull.host('first', { shared: { atlas } }));
  expect(await done(app.call({ read: 7 * mebibyte }))).toBe(7);
  network.intercept = (message) => (message.length > 8_000 ? message.with(-1, 255) : message);
  await expect(done(app.call({ read: 19 * mebibyte }))).rejects.toThrow(
    /atlas cannot be read.*did not match its hash/,
  );
  network.intercept = (message) => message;
  expect(await done(app.call({ read: 19 * mebibyte }))).toBe(19);
});
