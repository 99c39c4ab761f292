import type { Page } from '@playwright/test';
import { expect, expectDoubles, submitRange, test, waitingCode } from '../../harness/cluster.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { trackWebRtcBytes } from '../../harness/webrtc-bytes.ts';

const openConnections = (page: Page) =>
  page.evaluate(
    () => connectionsOfPage.filter(({ signalingState }) => signalingState !== 'closed').length,
  );

/** Moves the kernel's clock forward until the tab is dormant. Using `lull` would wake it. */
async function leaveAlone(page: Page): Promise<void> {
  const skipAhead = async () => {
    if (await page.getByText('so that your machine can sleep').isVisible()) return true;
    // A skip can time out the server's socket, and a tab without it stays online.
    if ((await page.locator('.whereabouts .dot.tide').count()) === 0) return false;
    await page.evaluate(() => {
      const now = performance.now.bind(performance);
      performance.now = () => now() + 5_000;
    });
    return false;
  };
  await expect.poll(skipAhead, { intervals: [200], timeout: test.info().timeout }).toBe(true);
  await expect.poll(() => openConnections(page)).toBe(0);
}

test('unattended tabs close their connections, and an API call brings back its tab and a donor', async ({
  cluster,
}) => {
  const open = async () => {
    const page = await (await cluster.profile({ mayGoDormant: true })).context.newPage();
    await trackWebRtcBytes(page);
    await page.goto(cluster.server.url);
    return page;
  };
  const [visitor, donor] = await Promise.all([open(), open()]);
  await donor.getByLabel('Stay awake only while there is work').click();
  await donate(donor);
  await waitForMembers(visitor, 2);
  expect(await openConnections(visitor)).toBeGreaterThan(0);

  await Promise.all([visitor, donor].map(leaveAlone));
  await expectDoubles(visitor, await submitRange(visitor, 'wake', waitingCode(1), 3), 3);
});
