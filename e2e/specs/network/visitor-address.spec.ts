// A visitor's tab reveals no address to other tabs until its user takes part.
import type { Page } from '@playwright/test';
import { expect, expectDoubles, submitRange, test, waitingCode } from '../../harness/cluster.ts';
import { selectOtherMachine } from '../../harness/navigation.ts';
import { waitForMembers } from '../../harness/profile.ts';

/** Counts the offers and answers that a page makes for other tabs. */
function countDescriptions(): void {
  Object.assign(globalThis, { descriptions: 0 });
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration);
      // A tab's connection to itself has no configuration.
      if (configuration !== undefined)
        this.addEventListener('icegatheringstatechange', () =>
          Reflect.set(globalThis, 'descriptions', Reflect.get(globalThis, 'descriptions') + 1),
        );
    }
  };
}

const descriptionsOf = (page: Page) => page.evaluate(() => Reflect.get(globalThis, 'descriptions'));
const peerOf = (page: Page) => page.evaluate(() => globalThis.lull.self.peer);

async function expectRoute(page: Page, route: string): Promise<void> {
  await selectOtherMachine(page);
  await expect(page.getByRole('region', { name: 'Selected peer' })).toContainText(route);
}

test('a visitor watches through the relay, and links directly from their first job on', async ({
  cluster,
}) => {
  await cluster.donor();
  const profile = await cluster.profile({ isVisitor: true });
  await profile.context.addInitScript(countDescriptions);
  const page = await profile.tab(`${cluster.server.url}/network`);
  await expectRoute(page, 'through this site’s relay');
  expect(await descriptionsOf(page)).toBe(0);

  const peer = await peerOf(page);
  await expectDoubles(page, await submitRange(page, 'First', waitingCode(1), 10), 10);
  await expect(page.getByRole('region', { name: 'Selected peer' })).toContainText('directly');
  expect(await peerOf(page)).toBe(peer);

  await page.reload();
  await expectRoute(page, 'directly');
});

test.describe('on a site without a relay', () => {
  test.use({ serverEnv: { RELAY_GIB_PER_DAY: '0' } });

  test(
    'a visitor is offline, and is told so, until they connect, donate or submit',
    { tag: '@soak-only' },
    async ({ cluster }) => {
      const donor = await cluster.donor();
      const choices = [
        (page: Page) => page.getByRole('button', { name: 'Show my address and connect' }).click(),
        (page: Page) => page.getByRole('button', { name: 'Start donating' }).click(),
        async (page: Page) =>
          expectDoubles(page, await submitRange(page, 'First', waitingCode(1), 10), 10),
      ];
      for (const [earlier, choose] of choices.entries()) {
        const { page } = await cluster.join('/', { isVisitor: true });
        const notice = page.getByText('This site has no relay, so this tab sees no other');
        await expect(notice).toBeVisible();
        expect(await donor.page.evaluate(() => globalThis.lull.peers().length)).toBe(earlier + 1);
        await choose(page);
        await waitForMembers(donor.page, earlier + 2);
        await expect(notice).toBeHidden();
      }
    },
  );
});
