// Tabs in two home networks, each behind its own NAT router, compute for each other.
import { expect } from '@playwright/test';
import type { Page } from 'playwright';
import { expectDoubles, openProfile, submitRange, waitingCode } from '../../harness/cluster.ts';
import { selectOtherMachine } from '../../harness/navigation.ts';
import { startFirefox, type Firefox } from '../../harness/firefox.ts';
import { HomeNetworks, type NatKind } from '../../harness/nat-networks.ts';
import { donate, waitForMembers, type Profile } from '../../harness/profile.ts';
import { lull, test, withoutBrowser, type Shell } from '../../harness/shell.ts';

let homes: HomeNetworks;
test.beforeAll(async () => {
  homes = await HomeNetworks.create(['a', 'b']);
  await expect.poll(() => homes.isUp('a') && homes.isUp('b')).toBe(true);
});
test.afterAll(() => (homes as HomeNetworks | undefined)?.close());

const browsers: (Profile | Firefox)[] = [];
test.afterEach(async () => {
  await Promise.all(browsers.splice(0).map((browser) => browser.close()));
});

function setRouters(a: NatKind, b = a): void {
  homes.setRouter('a', a);
  homes.setRouter('b', b);
}

/** The Network page in a browser of each home. */
const tabs = () => Promise.all([tab('a'), tab('b')]);

async function tab(home: string): Promise<Page> {
  const profile = await openProfile({
    into: homes.into(home).join(' '),
    extraArgs: homes.chromiumArgs,
  });
  browsers.push(profile);
  return profile.tab(`${homes.url}/network`);
}

async function computesFor(submitter: Page, donor: Page, way: string): Promise<void> {
  await Promise.all([submitter, donor].map((page) => waitForMembers(page, 2, 60_000)));
  await donate(donor);
  const job = await submitRange(submitter, 'To another home', waitingCode(20), 50);
  await expectDoubles(submitter, job, 50);
  for (const page of [submitter, donor]) {
    await selectOtherMachine(page);
    await expect(page.getByRole('region', { name: 'Selected peer' })).toContainText(way);
  }
}

async function mapInHomeA(shell: Shell) {
  await shell.write({ 'square.mjs': 'export default (n) => n * n;' });
  const map = lull('map', 'square.mjs', '--range', '1..4', '--redundancy', '1', '--url', homes.url);
  return shell.run([...homes.into('a'), ...map], withoutBrowser);
}

/** The donor must be in home b. */
async function computesForCommandLine(shell: Shell): Promise<void> {
  expect(await mapInHomeA(shell)).toMatchObject({ code: 0, stdout: '1\n4\n9\n' });
}

test('tabs and the command line behind port-preserving NATs connect through STUN', async ({
  shell,
}) => {
  setRouters('open');
  await homes.serve('stun');
  await computesFor(...(await tabs()), 'directly, over the internet');
  await computesForCommandLine(shell);
});

test(
  'tabs and the command line behind symmetric NATs connect only through TURN, and the page reports a missing TURN server',
  { tag: '@soak-only' },
  async ({ shell }) => {
    setRouters('strict');
    await homes.serve('stun');
    const pages = await tabs();
    for (const page of pages) {
      await expect(
        page.getByRole('status').filter({ hasText: 'One more tab is here' }),
      ).toContainText('or with a TURN server', {
        timeout: 80_000,
      });
      await expect(page.getByRole('heading', { level: 1 })).toContainText('can be reached');
    }
    await homes.serve('turn');
    await Promise.all(pages.map((page) => page.reload()));
    await computesFor(...pages, 'through a TURN server');
    await computesForCommandLine(shell);
  },
);

test(
  'with UDP blocked, tabs connect through TURN over TCP, and the command line asks for the relay',
  { tag: '@soak-only' },
  async ({ shell }) => {
    setRouters('no-udp');
    await homes.serve('turn');
    await computesFor(...(await tabs()), 'through a TURN server');
    expect(await mapInHomeA(shell)).toMatchObject({
      code: 3,
      stderr: expect.stringContaining('RELAY_GIB_PER_DAY'),
    });
    await homes.serve('turn', { RELAY_GIB_PER_DAY: '1' });
    await computesForCommandLine(shell);
  },
);

const kinds = ['no-udp', 'strict', 'open'] as const;
for (const [index, a] of kinds.entries())
  for (const b of kinds.slice(index)) {
    const tag = a === 'no-udp' && b === 'strict' ? [] : ['@soak-only'];
    test(
      `behind a proxy that passes only HTTP, homes connect through the relay (${a}, ${b})`,
      { tag },
      async ({ shell }) => {
        setRouters(a, b);
        await homes.serve('http-only');
        await computesFor(...(await tabs()), 'through this site’s relay');
        // The donor's links end with the server, and come back by themselves.
        await homes.serve('http-only');
        await computesForCommandLine(shell);
      },
    );
  }

async function firefoxTab(home: string) {
  const firefox = await startFirefox({
    into: homes.into(home),
    preferences: { 'dom.securecontext.allowlist': new URL(homes.url).hostname },
  });
  browsers.push(firefox);
  const page = await firefox.browser.newPage();
  await page.goto(homes.url);
  await page.evaluate(() => globalThis.lull.ready.then(() => undefined));
  return page;
}

const doubles = () =>
  globalThis.lull.map((n: number) => 2 * n, [1, 2, 3], { redundancy: 1 }).values();
const setDonating = (on: boolean) =>
  globalThis.lull.donate(on, { cores: 1, idleAfterSeconds: 0, whenBusy: 'ignore' });

for (const a of kinds)
  for (const b of kinds)
    test(
      `behind that proxy, Firefox computes for Node, Chromium and Firefox, and submits (${a}, ${b})`,
      { tag: '@soak-only' },
      async ({ shell }) => {
        setRouters(a, b);
        await homes.serve('http-only');
        const donor = await firefoxTab('b');
        await donor.evaluate(setDonating, true);
        await computesForCommandLine(shell);
        const [chromium, firefox] = [await tab('a'), await firefoxTab('a')];
        expect(await chromium.evaluate(doubles)).toEqual([2, 4, 6]);
        expect(await firefox.evaluate(doubles)).toEqual([2, 4, 6]);
        await donor.evaluate(setDonating, false);
        await donate(chromium);
        expect(await donor.evaluate(doubles)).toEqual([2, 4, 6]);
      },
    );

test('with "relay only" no address of a donor reaches the other home, even when the site loses its relay', async () => {
  setRouters('open');
  await homes.serve('turn');
  const [submitter, donor] = await tabs();
  await submitter.addInitScript(recordAddresses);
  await submitter.reload();
  const heard = async () => [
    ...new Set(
      await submitter.evaluate(() => (Reflect.get(globalThis, 'heard') as string[]).splice(0)),
    ),
  ];
  await computesFor(submitter, donor, 'directly, over the internet');
  const relay = new URL(homes.url).hostname;
  expect((await heard()).filter((address) => address !== relay)).not.toEqual([]);

  const peer = () => donor.evaluate(() => globalThis.lull.self.peer);
  const before = await peer();
  await donor.getByRole('link', { name: 'Donate' }).click();
  await donor.getByLabel('Hide my address').check();
  await expect.poll(peer).not.toBe(before);
  await donor.getByRole('link', { name: 'Network' }).click();
  await computesFor(submitter, donor, 'through a TURN server');
  expect(await heard()).toEqual([relay]);

  await homes.serve('stun');
  await Promise.all([submitter.reload(), donor.reload()]);
  await expect(
    submitter.getByRole('status').filter({ hasText: 'One more tab is here' }),
  ).toBeVisible({ timeout: 80_000 });
  expect(await heard()).toEqual([]);

  // The server's own relay hides it too.
  await homes.serve('http-only');
  await Promise.all([submitter.reload(), donor.reload()]);
  await waitForMembers(donor, 2, 30_000);
  expect(await heard()).toEqual([]);

  await homes.serve('stun');
  await Promise.all([submitter.reload(), donor.reload()]);
  await donor.getByRole('button', { name: 'Show my address and connect' }).click();
  await waitForMembers(donor, 2, 30_000);
});

/**
 * Runs in a page. Collects in `heard` every address that other tabs send to it, in session
 * descriptions and individual candidates. A tab's connection to itself has no configuration.
 */
function recordAddresses(): void {
  const heard: string[] = [];
  Object.assign(globalThis, { heard });
  const toOthers = new WeakSet<RTCPeerConnection>();
  globalThis.RTCPeerConnection = class extends RTCPeerConnection {
    constructor(configuration?: RTCConfiguration) {
      super(configuration);
      if (configuration !== undefined) toOthers.add(this);
    }
  };
  for (const method of ['setRemoteDescription', 'addIceCandidate']) {
    const original = Reflect.get(RTCPeerConnection.prototype, method) as (told: unknown) => unknown;
    Reflect.set(
      RTCPeerConnection.prototype,
      method,
      function (this: RTCPeerConnection, told: unknown) {
        const addresses = JSON.stringify(told).match(/\d+(?:\.\d+){3}|[\w-]+\.local/g) ?? [];
        if (toOthers.has(this))
          heard.push(
            ...addresses.filter((address) => address !== '0.0.0.0' && address !== '127.0.0.1'),
          );
        return original.call(this, told);
      },
    );
  }
}
