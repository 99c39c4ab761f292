// The boot document configures a tab's kernel, whose services are used by their URIs.
import { join } from 'node:path';
import { mergeTests } from '@playwright/test';
import {
  expect,
  expectDoubles,
  openCluster,
  submitRange,
  test as withCluster,
  waitingCode,
} from '../../harness/cluster.ts';
import { selectOtherMachine } from '../../harness/navigation.ts';
import { examplesOf } from '../../harness/markdown-examples.ts';
import { donate, waitForMembers } from '../../harness/profile.ts';
import { lull, test as withShell, withoutBrowser } from '../../harness/shell.ts';

const test = mergeTests(withCluster, withShell);
const [soapDocument] = examplesOf(
  new URL('../../../docs/operating/boot-document.md', import.meta.url),
);

/** Runs in a page. Collects the destinations of the SOAP requests that it sends. */
function recordEnvelopes(): void {
  const destinations = new Set<string>();
  Object.assign(globalThis, { destinations });
  RTCDataChannel.prototype.send = new Proxy(RTCDataChannel.prototype.send, {
    apply(send, channel, [data]: [BufferSource | string]) {
      const text = typeof data === 'string' ? data : new TextDecoder().decode(data);
      const to = /soap-envelope.*?<string>to<\/string><string>([^<]+)/.exec(text)?.[1];
      if (to !== undefined) destinations.add(to);
      Reflect.apply(send, channel, [data]);
    },
  });
}

test("with the manual's SOAP document, tabs and a terminal run a job and use services", async ({
  shell,
}) => {
  await shell.write({ 'soap.xml': soapDocument!.code });
  const { cluster, close } = await openCluster({ BOOT_DOCUMENT: join(shell.folder, 'soap.xml') });
  try {
    const profile = await cluster.profile({ headless: true });
    await profile.context.addInitScript(recordEnvelopes);
    const donor = await profile.tab(cluster.server.url);
    await donate(donor);
    const { page } = await cluster.join('/network');
    await waitForMembers(page, 2);
    await expectDoubles(page, await submitRange(page, 'Over SOAP', waitingCode(1), 20), 20);
    expect(await donor.evaluate('[...destinations]')).toContain('ledger/events');

    const visits = await page.evaluate(async () => {
      const { request, findPeers } = globalThis.lull;
      const visit = async ({ uri }: { uri: string }) => {
        await request(`${uri}/storage/values/data`, 'replace', new Uint8Array(1e6).fill(7));
        const data = await request<Uint8Array>(`${uri}/storage/values/data`);
        const internal = request(`${uri}/resources/state`).catch(({ code }) => code as string);
        return [(await request<number>(`${uri}/clock/time`)) % 100, data[999_999], await internal];
      };
      return Promise.all((await findPeers()).map(visit));
    });
    expect(visits).toEqual([
      [0, 7, 'refused'],
      [0, 7, 'refused'],
    ]);

    const uri = await donor.evaluate(async () => {
      const handlers = { greeting: { get: (name: unknown) => `<Hello ${String(name)}>` } };
      return (await globalThis.lull.serve(handlers, { name: 'greeter' })).uri;
    });
    await selectOtherMachine(page);
    const card = page.getByRole('region', { name: 'Selected peer' });
    await expect(card).toContainText('greeter/greeting get');
    await expect(card).toContainText('SOAP binding');
    const env = { ...withoutBrowser, LULL_URL: cluster.server.url };
    expect(await shell.run(lull('request', `${uri}/greeting`, 'get', 'Ada'), env)).toMatchObject({
      code: 0,
      stdout: '"<Hello Ada>"\n',
    });
  } finally {
    await close();
  }
});

test('an invalid boot document is rejected, and the page shows the line and the reason', async ({
  cluster,
}) => {
  const profile = await cluster.profile();
  await profile.context.route('**/boot.xml', (route) =>
    route.fulfill({
      contentType: 'application/xml',
      body: '<?xml version="1.0"?>\n<lull version="1">\n  <security-manager>\n</lull>',
    }),
  );
  const page = await profile.context.newPage();
  await page.goto(cluster.server.url);
  await expect(page.getByText(/line 4/i).first()).toBeVisible();
});
