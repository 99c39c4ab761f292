import { expect, onTestFinished, test, vi } from 'vitest';
import { TestNetwork, tripleIn } from '../../../client/sdk/testing/test-network.ts';
import { openPage } from '../../testing/test-page.ts';

test('a stall and the end cause a notification each, and show in the title of a hidden tab', async () => {
  const shown: string[] = [];
  vi.stubGlobal(
    'Notification',
    class {
      static permission = 'granted';
      static requestPermission = async () => 'granted';
      constructor(title: string, { body }: NotificationOptions) {
        shown.push(`${title}: ${body}`);
      }
      addEventListener() {}
    },
  );
  onTestFinished(() => void vi.unstubAllGlobals());
  const net = await TestNetwork.open('alerts', { groups: 0, size: 24, script: tripleIn(10) });
  const owner = await net.join('owner', false);
  const page = openPage(net, owner, `/jobs/${(await net.map(3)).id}`);
  await page.toggle('Notify me when the job ends or stalls');
  using hidden = vi.spyOn(document, 'hidden', 'get').mockReturnValue(true);
  await page.eventually(() => expect(document.title).toMatch(/^triple has stalled · /));
  await net.join('donor', true);
  await page.eventually(() => expect(document.title).toMatch(/^triple is done · /));
  expect(shown).toEqual([
    'triple has stalled: 0 of 3 items done. Waiting for a donor to join.',
    'triple is done: 3 results.',
  ]);
  hidden.mockReturnValue(false);
  document.dispatchEvent(new Event('visibilitychange'));
  expect(document.title).not.toContain('is done');
});
