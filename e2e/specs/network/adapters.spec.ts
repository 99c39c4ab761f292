// The real adapters in Chromium: the contract suites, plus cases that need several tabs, a crash
// or a full disk.
import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import {
  chromium,
  expect,
  test,
  type Browser,
  type BrowserContext,
  type Page,
} from '@playwright/test';
import { build } from 'vite';
import { startServer, type RunningServer } from '../../../signaling/server.ts';
import { findBrowser } from '../../../web/client/node/chromium/browser.mjs';
import type { Table } from '../../../web/platform/ports.ts';
import type { Adapters } from '../../fixtures/adapters/page.ts';
import { Profile } from '../../harness/profile.ts';

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var adapters: Adapters;
}

const chromiumArgs = [
  '--no-sandbox',
  '--disable-background-networking',
  '--disable-component-update',
  '--disable-sync',
  '--disable-quic',
  '--no-first-run',
];

let folder: string;
let server: RunningServer;
let browser: Browser;
let context: BrowserContext;

const serve = (port: number) =>
  startServer({
    port,
    host: 'localhost',
    tls: null,
    siteDirectory: folder,
    iceServers: [],
    proxyHops: 0,
    origins: [],
    report: () => undefined,
  });

test.beforeAll(async () => {
  folder = await mkdtemp(join(tmpdir(), 'lull-adapters-'));
  await build({
    configFile: false,
    root: fileURLToPath(new URL('../../fixtures/adapters', import.meta.url)),
    logLevel: 'error',
    build: {
      outDir: folder,
      emptyOutDir: true,
      target: 'es2022',
      modulePreload: { polyfill: false },
      assetsInlineLimit: 0,
    },
  });
  server = await serve(0);
  browser = await chromium.launch({
    executablePath: findBrowser()!,
    args: chromiumArgs,
  });
});
test.afterAll(async () => {
  await browser?.close();
  await server?.close();
  await rm(folder, { recursive: true, force: true });
});
test.beforeEach(async () => {
  context = await browser.newContext();
});
test.afterEach(async () => {
  await context.close();
});

async function tab(of = context): Promise<Page> {
  const page = await of.newPage();
  await page.goto(server.url);
  await page.waitForFunction(() => globalThis.adapters !== undefined);
  return page;
}

for (const port of ['clock', 'storage', 'transport']) {
  test(`the browser's ${port} adapter satisfies the ${port} contract`, async () => {
    const page = await tab();
    const names = (await page.evaluate(() => globalThis.adapters.contractTests())).filter((name) =>
      name.startsWith(`${port}: `),
    );
    expect(names.length).toBeGreaterThan(5);
    for (const name of names)
      await test.step(name, async () =>
        expect(await page.evaluate((each) => globalThis.adapters.runContract(each), name)).toBe(''),
      );
    expect(await page.evaluate(() => globalThis.adapters.errors)).toEqual([]);
  });
}

test("the browser's coder satisfies the coder contract, compiled to SIMD in its Worker", async () => {
  const page = await tab();
  const names = (await page.evaluate(() => globalThis.adapters.contractTests())).filter((name) =>
    name.startsWith('coder: '),
  );
  expect(names.length).toBeGreaterThan(5);
  for (const name of names)
    await test.step(name, async () =>
      expect(await page.evaluate((each) => globalThis.adapters.runContract(each), name)).toBe(''),
    );
  expect(await page.evaluate(() => globalThis.adapters.codingMethod())).toBe('simd');
  expect(await page.evaluate(() => globalThis.adapters.errors)).toEqual([]);
});

/** Opens two linked tabs. The far one is in `farProfile`, if given. */
async function linkedTabs(
  farProfile = context,
): Promise<{ near: Page; far: Page; binding: string }> {
  const [near, far] = [await tab(), await tab(farProfile)];
  const farPeer = await far.evaluate(() => globalThis.adapters.tab.start());
  await near.evaluate(() => globalThis.adapters.tab.start());
  const binding = await near.evaluate((peer) => globalThis.adapters.tab.dial(peer), farPeer);
  await far.waitForFunction(() => globalThis.adapters.tab.links.length === 1);
  return { near, far, binding };
}

test('two tabs connect through the server, agree on the binding and use both planes', async () => {
  const { near, far, binding } = await linkedTabs();
  expect(binding).toMatch(/^[0-9a-f]{128}$/);
  expect(
    await far.evaluate(() =>
      [...globalThis.adapters.tab.links[0]!.binding]
        .map((byte) => byte.toString(16).padStart(2, '0'))
        .join(''),
    ),
  ).toBe(binding);
  await near.evaluate(() => globalThis.adapters.tab.send('say hello'));
  await near.waitForFunction(() => globalThis.adapters.tab.heard.includes('hello'));
  const rate = await near.evaluate(() => globalThis.adapters.tab.pump(32));
  console.log(`  data plane between two tabs: ${rate.toFixed(1)} MB/s`);
  expect(rate).toBeGreaterThan(0);
});

// In CI, job-lifecycle.spec.ts shows this with whole kernels.
test(
  'links outlive the server, and new ones open when it is back',
  { tag: '@soak-only' },
  async () => {
    const { near, far } = await linkedTabs();
    const { port } = server;
    await server.close();
    await near.evaluate(() => globalThis.adapters.tab.send('say still here'));
    await near.waitForFunction(() => globalThis.adapters.tab.heard.includes('still here'));
    const farPeer = await far.evaluate(() => globalThis.adapters.tab.peer);
    await expect
      .poll(() => near.evaluate((peer) => globalThis.adapters.tab.dial(peer), farPeer))
      .toBe('unreachable');
    server = await serve(port);
    await expect
      .poll(() => near.evaluate((peer) => globalThis.adapters.tab.dial(peer), farPeer), {
        timeout: 40_000,
      })
      .toMatch(/^[0-9a-f]{128}$/);
    expect(await near.evaluate(() => globalThis.adapters.tab.closes)).toBe(0);
  },
);

// In CI, offline.spec.ts shows this with a whole kernel.
test(
  'a tab that starts while the server is down reports it, and is reachable once the server is back',
  { tag: '@soak-only' },
  async () => {
    const [late, other] = [await tab(), await tab()];
    const { port } = server;
    await server.close();
    const output = await late.evaluate(() =>
      globalThis.adapters.tab.start().then(String, (error: Error) => error.message),
    );
    expect(output).toContain('unreachable');
    server = await serve(port);
    await other.evaluate(() => globalThis.adapters.tab.start());
    const peer = await late.evaluate(() => globalThis.adapters.tab.peer);
    await expect
      .poll(() => other.evaluate((each) => globalThis.adapters.tab.dial(each), peer), {
        timeout: 60_000,
      })
      .toMatch(/^[0-9a-f]{128}$/);
  },
);

const closedLinksOf = (page: Page) =>
  expect.poll(() => page.evaluate(() => globalThis.adapters.tab.closes), { timeout: 60_000 });

test("a tab at the browser's connection limit reports it, and connects again later", async () => {
  const [near, far] = [await tab(), await tab()];
  const farPeer = await far.evaluate(() => globalThis.adapters.tab.start());
  const nearPeer = await near.evaluate(() => globalThis.adapters.tab.start());
  const limit = await far.evaluateHandle(() => {
    const state = { isReached: true };
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        if (state.isReached) throw new DOMException('Cannot create so many PeerConnections');
        super(configuration);
      }
    };
    return state;
  });
  expect(await far.evaluate((peer) => globalThis.adapters.tab.dial(peer), nearPeer)).toBe(
    'overloaded',
  );
  await near.evaluate((peer) => void globalThis.adapters.tab.dial(peer), farPeer);
  await far.waitForFunction(() => globalThis.adapters.reports.join().includes('cannot open more'));
  await limit.evaluate((state) => (state.isReached = false));
  expect(await near.evaluate((peer) => globalThis.adapters.tab.dial(peer), farPeer)).toHaveLength(
    128,
  );
  expect(await far.evaluate(() => globalThis.adapters.errors)).toEqual([]);
});

// In CI, the contract closes links, and the next test loses a tab without notice.
test('a peer detects a closed tab', { tag: '@soak-only' }, async () => {
  const { near, far } = await linkedTabs();
  await far.close();
  await closedLinksOf(near).toBe(1);
});

test('the transport alone detects a crashed tab', async () => {
  const { near, far } = await linkedTabs(await browser.newContext());
  const session = await far.context().newCDPSession(far);
  // Never resolves, because the process is gone.
  void session.send('Page.crash').catch(() => undefined);
  await closedLinksOf(near).toBe(1);
  await far.context().close();
});

test('a full store reports an error, stays readable, and accepts writes after a delete', async () => {
  const page = await context.newPage();
  // Before the first write, because the browser caches the quota for a while.
  const session = await context.newCDPSession(page);
  await session.send('Storage.overrideQuotaForOrigin', {
    origin: new URL(server.url).origin,
    quotaSize: 40 * 1024 * 1024,
  });
  await page.goto(server.url);
  await page.waitForFunction(() => globalThis.adapters !== undefined);
  const { fault, kept, stillReads, frees } = await page.evaluate(() =>
    globalThis.adapters.fillStore(),
  );
  expect(fault).toBe('The browser’s storage quota for this site is full.');
  expect(kept).toBeGreaterThan(0);
  expect([stillReads, frees]).toEqual([true, true]);
  expect(await page.evaluate(() => globalThis.adapters.errors)).toEqual([]);
});

test('each durable write is flushed to disk before it resolves, and slices are not', async () => {
  const log = join(folder, 'flushes.log');
  const profile = await Profile.open({
    into: `strace --follow-forks --seccomp-bpf --decode-fds=path --trace=fsync,fdatasync --output=${log}`,
  });
  try {
    const page = await tab(profile.context);
    const storage = await page.evaluateHandle(() => globalThis.adapters.openStorage());
    const flushes = async () => (await readFile(log, 'utf8')).split('/IndexedDB/').length - 1;
    const writes = 10;
    const flushedWrites = async (table: Table) => {
      let flushed = 0;
      for (let n = 0; n < writes; n++) {
        const before = await flushes();
        const op = { table, key: `key ${n}`, value: n };
        expect(await storage.evaluate((it, one) => it.write([one]), op)).toMatchObject({
          ok: true,
        });
        if ((await flushes()) > before) flushed++;
      }
      return flushed;
    };
    for (const table of ['meta', 'jobs', 'events', 'records', 'locks'] as const)
      expect(await flushedWrites(table), table).toBe(writes);
    // The control: the browser does not flush every write anyway.
    expect(await flushedWrites('slices')).toBeLessThan(writes);
  } finally {
    await profile.close();
  }
});

test('a browser that is killed during concurrent writes keeps every acknowledged one', async () => {
  const profile = await Profile.open();
  try {
    const written: Table[] = ['slices', 'events', 'meta', 'records'];
    const batches = 3;
    const writer = await tab(profile.context);
    await writer.evaluate(
      async ([tables, acknowledged]) => {
        const storage = await globalThis.adapters.openStorage();
        const write = (table: Table, batch: number) =>
          storage.write(
            Array.from({ length: 200 }, (_, n) => ({ table, key: `${batch}/${n}`, value: n })),
          );
        const writeForEver = async (table: Table, batch: number): Promise<void> => {
          for (; ; batch++) await write(table, batch);
        };
        for (let batch = 0; batch < acknowledged; batch++)
          await Promise.all(tables.map((table) => write(table, batch)));
        for (const table of tables) void writeForEver(table, acknowledged + 1);
        await write('jobs', 0);
      },
      [written, batches] as const,
    );
    await profile.kill();
    await profile.reopen();
    const reader = await tab(profile.context);
    const storage = await reader.evaluateHandle(() => globalThis.adapters.openStorage());
    for (const table of written)
      for (let batch = 0; batch < batches; batch++)
        expect(
          await storage.evaluate((it, [from, prefix]) => it.keys(from, prefix), [
            table,
            `${batch}/`,
          ] as const),
        ).toHaveProperty('value.length', 200);

    // The browser must abort a fenced write although it has been committed already.
    await reader.evaluate(() => globalThis.adapters.openStorage(true).then(() => undefined));
    expect(
      await storage.evaluate((it) => it.write([{ table: 'meta', key: 'stale', value: 1 }])),
    ).toMatchObject({ fault: { closed: true } });
    expect(
      await reader.evaluate(async () =>
        (await globalThis.adapters.openStorage()).keys('meta', 'stale'),
      ),
    ).toEqual({ ok: true, value: [] });
  } finally {
    await profile.close();
  }
});

test('one tab leads a profile, and another takes over when it closes', async () => {
  const [first, second, third] = [await tab(), await tab(), await tab()];
  const speaks = (page: Page) => page.evaluate(() => globalThis.adapters.speaks);
  await first.evaluate(() => globalThis.adapters.elect());
  await expect.poll(() => speaks(first)).toEqual(['elected']);
  await second.evaluate(() => globalThis.adapters.elect());
  await expect.poll(() => speaks(second)).toEqual(['waiting']);
  await third.evaluate(() => globalThis.adapters.elect());
  await expect.poll(() => speaks(third)).toEqual(['waiting']);
  await first.close();
  await expect.poll(() => speaks(second)).toEqual(['waiting', 'elected']);
  expect(await speaks(third)).toEqual(['waiting']);
  await second.evaluate(() => globalThis.adapters.resign());
  await expect.poll(() => speaks(third)).toEqual(['waiting', 'elected']);
});

test('timers run from a Worker, even when page timers are throttled', async () => {
  const page = await tab();
  expect(await page.evaluate(() => globalThis.adapters.ticksFrom())).toBe('worker');
  // Worse than in a long-hidden tab: the page's timers never fire.
  await page.evaluate(() => Object.assign(globalThis, { setTimeout: () => 0 }));
  const gaps = await page.evaluate(() => globalThis.adapters.tickGaps());
  expect(Math.min(...gaps)).toBeGreaterThanOrEqual(50);
});

test("input is reported within the same event, and to the profile's other tabs", async () => {
  const [typed, other] = [await tab(), await tab()];
  for (const page of [typed, other])
    expect((await page.evaluate(() => globalThis.adapters.watchMachine())).cores).toBeGreaterThan(
      0,
    );
  await typed.bringToFront();
  await typed.getByLabel('typing').press('a');
  await other.waitForFunction(() => globalThis.adapters.inputs.length > 0);
  // Two events: the key press and the resulting input.
  await expect
    .poll(() => typed.evaluate(() => globalThis.adapters.inputs.length))
    .toBeGreaterThan(1);
  const heard = await typed.evaluate(() => globalThis.adapters.inputs);
  expect(heard).toEqual(expect.arrayContaining(['keydown']));
  await typed.mouse.move(50, 60);
  await expect
    .poll(() => typed.evaluate(() => globalThis.adapters.inputs.length))
    .toBeGreaterThan(heard.length);
  expect(await typed.evaluate(() => globalThis.adapters.errors)).toEqual([]);
});
