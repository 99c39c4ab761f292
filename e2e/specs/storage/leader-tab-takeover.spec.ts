// Two tabs of one browser: one leads the store, and the other takes over when it closes or is suspended.
import type { Page } from '@playwright/test';
import { busyCode, waitForCommitted, expect, submitRange, test } from '../../harness/cluster.ts';
import { getText, putText } from '../../harness/objects.ts';
import { donate } from '../../harness/profile.ts';

const storeOf = (page: Page) =>
  page.evaluate(() => globalThis.lull.peers().find((peer) => peer.self)?.store);

/**
 * Runs in a page. Once `mustSuspend` is set, it halts the page as a phone does, with its locks. It
 * waits until no transaction is open, because the debugger would keep that open too.
 */
function suspendOnRequest(): void {
  let open = 0;
  const { transaction } = IDBDatabase.prototype;
  IDBDatabase.prototype.transaction = function (...args) {
    const begun = transaction.apply(this, args);
    open++;
    for (const end of ['complete', 'abort']) begun.addEventListener(end, () => open--);
    return begun;
  };
  const timer = setInterval(() => {
    if (open > 0 || !('mustSuspend' in globalThis)) return;
    clearInterval(timer);
    // oxlint-disable-next-line no-debugger -- it is what suspends the page
    debugger;
  }, 50);
}

test('a second tab that takes over keeps its own data and job, and everything the first tab stored', async ({
  cluster,
}) => {
  const { page: first, profile } = await cluster.join();
  const before = await putText(first, 'given to the first');
  await donate(first);
  const store = await storeOf(first);
  // Prevents links, because the second tab would otherwise send its data to the first one's store.
  await profile.context.addInitScript(() => {
    const fails = () => Promise.reject(new Error('There is no way out of this tab.'));
    Object.assign(RTCPeerConnection.prototype, { createOffer: fails, setRemoteDescription: fails });
    const { send } = WebSocket.prototype;
    WebSocket.prototype.send = function (data) {
      if (typeof data === 'string') send.call(this, data);
    };
  });
  const second = await profile.tab(cluster.server.url);
  await second.waitForFunction(
    () => globalThis.lull.metrics().resources.reason.code === 'other-tab',
  );
  await expect(second.getByRole('button', { name: 'Stop donating' })).toBeVisible();
  expect(await storeOf(second)).toBeNull();
  const meanwhile = await putText(second, 'given to the second');
  const job = await submitRange(second, 'Handed to the second', busyCode(1), 20);
  await first.close();
  await second.waitForFunction(
    () => globalThis.lull.metrics().resources.reason.code !== 'other-tab',
  );

  const textsOf = () => Promise.all([before, meanwhile].map((ref) => getText(second, ref)));
  await expect.poll(textsOf).toEqual(['given to the first', 'given to the second']);
  expect(await storeOf(second)).toBe(store);
  // It computes on the consent that was given in the first tab.
  await waitForCommitted(second, job, 20);

  await second.addInitScript(suspendOnRequest);
  await second.reload();
  await second.evaluate(() => globalThis.lull.ready);
  expect(await textsOf()).toEqual(['given to the first', 'given to the second']);
  expect(await second.evaluate(async (id) => (await globalThis.lull.find(id)).state, job)).toBe(
    'done',
  );

  const devtools = await profile.context.newCDPSession(second);
  await devtools.send('Debugger.enable');
  const paused = new Promise((resolve) => devtools.once('Debugger.paused', resolve));
  await devtools.send('Runtime.evaluate', { expression: 'globalThis.mustSuspend = true' });
  await paused;
  const third = await profile.tab(cluster.server.url);
  await donate(third);
  await expect.poll(() => storeOf(third)).toBe(store);
  await waitForCommitted(third, await submitRange(third, 'Taken over', busyCode(1), 20), 20);
  await devtools.send('Debugger.disable');
  await expect.poll(() => storeOf(second)).toBeNull();
  expect(await storeOf(third)).toBe(store);
  await third.close();
  await expect.poll(() => storeOf(second)).toBe(store);
  expect(await textsOf()).toEqual(['given to the first', 'given to the second']);
});
