// A server, some donors and a submitter, each a browser profile, for one test or one file.
import { expect, test as base, type Page } from '@playwright/test';
import { hideDashboard } from '../../web/client/node/chromium/hide-dashboard.ts';
import { donate, Profile, waitForMembers, type ProfileOptions } from './profile.ts';
import { startServer, type Server } from './server.ts';
import { describeTabs } from './tab-states.ts';

export interface Peer {
  readonly profile: Profile;
  page: Page;
}

/**
 * A profile is in the shared browser unless an option needs another. Ask for `browser: 'own'` only
 * to kill the whole process or to reopen its disk.
 */
export interface PeerOptions extends ProfileOptions {
  /** Lets the service worker cache the site, which adds half to the cost of a tab. */
  readonly cachesSite?: boolean;
  /** By default tabs stay online, or a test's outcome would depend on how long it takes. */
  readonly mayGoDormant?: boolean;
  /** Its tabs draw no dashboard. The default for the donors that a cluster opens. */
  readonly headless?: boolean;
}

export interface Group {
  readonly donors: Peer[];
  readonly submitter: Peer;
}

export interface Cluster {
  readonly server: Server;
  /** Opens a tab in a new profile, and waits until it has joined. */
  join(path?: string, options?: PeerOptions): Promise<Peer>;
  /** Opens a headless donor with one core. */
  donor(options?: PeerOptions): Promise<Peer>;
  /** A profile without a tab yet. */
  profile(options?: PeerOptions): Promise<Profile>;
  /** Opens `count` donors with one core each and a submitter, all connected. */
  donorsAndSubmitter(count: number, options?: PeerOptions): Promise<Group>;
}

/** The server's settings. */
type ServerEnv = Readonly<Record<string, string>>;

export async function openProfile({
  cachesSite,
  mayGoDormant,
  headless,
  ...options
}: PeerOptions = {}): Promise<Profile> {
  const needsOwn = options.extraArgs !== undefined || options.forbidsSiteData !== undefined;
  const profile = await Profile.open({
    browser: needsOwn ? 'own' : 'shared',
    sharedExecutable: process.env['SHARED_CHROMIUM'],
    ...options,
  });
  if (headless === true) await hideDashboard(profile.context);
  if (mayGoDormant !== true)
    await profile.context.addInitScript(() => {
      // Any use of the API counts.
      if (window === top) setInterval(() => void globalThis.lull?.ready, 30_000);
    });
  if (cachesSite !== true)
    await profile.context.addInitScript(() => {
      // Insecure pages have no service workers.
      if ('ServiceWorkerContainer' in globalThis)
        ServiceWorkerContainer.prototype.register = () => new Promise(() => undefined);
    });
  return profile;
}

/** `defaults` apply to all its profiles. */
export async function openCluster(
  env: ServerEnv = {},
  defaults: PeerOptions = {},
): Promise<{
  readonly cluster: Cluster;
  readonly profiles: readonly Profile[];
  close(): Promise<void>;
}> {
  const server = await startServer(env);
  const profiles: Profile[] = [];
  const profile = async (options?: PeerOptions) => {
    const opened = await openProfile({ ...defaults, ...options });
    profiles.push(opened);
    return opened;
  };
  const join = async (path = '/', options?: PeerOptions) => {
    const opened = await profile(options);
    return { profile: opened, page: await opened.tab(server.url + path) };
  };
  const donor = async (options?: PeerOptions) => {
    const peer = await join('/', { headless: true, ...options });
    await donate(peer.page);
    return peer;
  };
  const cluster: Cluster = {
    server,
    join,
    donor,
    profile,
    donorsAndSubmitter: async (count, options) => {
      const peers = await Promise.all([
        join('/', options),
        ...Array.from({ length: count }, () => donor(options)),
      ]);
      const [submitter, ...donors] = peers;
      await Promise.all(peers.map(({ page }) => waitForMembers(page, count + 1)));
      return { donors, submitter };
    },
  };
  return {
    cluster,
    profiles,
    async close() {
      await Promise.allSettled(profiles.map((opened) => opened.close()));
      await server.stop();
    },
  };
}

export const test = base.extend<{ serverEnv: ServerEnv; cluster: Cluster }>({
  serverEnv: [{}, { option: true }],
  cluster: async ({ serverEnv }, use, info) => {
    const { cluster, profiles, close } = await openCluster(serverEnv);
    await use(cluster);
    const tabs = info.status === info.expectedStatus ? '' : await describeTabs(profiles);
    await close();
    // Reporters print errors in full, but shorten attachments.
    if (tabs !== '') throw new Error(`The tabs when the test failed:\n${tabs}`);
  },
});
export { expect };

/**
 * One cluster for all tests of a file or a `describe`, each of which must leave it usable. The
 * fields of the result are set before the first test.
 */
function sharedCluster<T extends object>(
  populate: (cluster: Cluster) => Promise<T>,
  env?: ServerEnv | (() => Promise<ServerEnv>),
): T & { readonly cluster: Cluster } {
  const shared = {} as T & { readonly cluster: Cluster };
  let close: (() => Promise<void>) | undefined;
  base.beforeAll(async () => {
    const opened = await openCluster(typeof env === 'function' ? await env() : env);
    ({ close } = opened);
    Object.assign(shared, { cluster: opened.cluster }, await populate(opened.cluster));
  });
  base.afterAll(() => close?.());
  return shared;
}

export const sharedGroup = (
  donors: number,
  { env, ...options }: PeerOptions & { readonly env?: Parameters<typeof sharedCluster>[1] } = {},
) => sharedCluster((cluster) => cluster.donorsAndSubmitter(donors, options), env);

/** Code that keeps a core busy for `ms` per item, and returns the item doubled. */
export const busyCode = (ms: number) => `export default (item) => {
  const end = performance.now() + ${ms};
  while (performance.now() < end);
  return item * 2;
};`;

/**
 * Code that sleeps for `ms` per item and returns the item doubled, so that many tabs on one machine
 * progress evenly.
 */
export const waitingCode = (ms: number) => `export default async (item) => {
  await new Promise((passed) => setTimeout(passed, ${ms}));
  return item * 2;
};`;

/** Submits an unchecked job over the range [0, items), and returns its id once the tab may close. */
export function submitRange(
  page: Page,
  name: string,
  code: string,
  items: number,
  options: { readonly open?: boolean } = {},
): Promise<string> {
  return page.evaluate(async (spec) => (await globalThis.lull.submit(spec)).id, {
    name,
    code,
    inputs: { range: [0, items] as [number, number] },
    redundancy: 1,
    ...options,
  });
}

/** The job stays open, so that it outlasts a scenario however long that takes. */
export const submitOpenRange = (page: Page, name: string, code: string, items: number) =>
  submitRange(page, name, code, items, { open: true });

/** Continues the range of an open job with `more` items, and returns the new number of items. */
export function extendRange(page: Page, job: string, more: number): Promise<number> {
  return page.evaluate(
    async ([id, count]) => {
      const found = await globalThis.lull.find(id);
      const { items } = found.progress;
      await found.append({ range: [items, items + count] });
      return items + count;
    },
    [job, more] as const,
  );
}

/** Adds a few last items to an open job of `busyCode` or `waitingCode`, closes it, and checks all its results. */
export async function finishRange(page: Page, job: string): Promise<void> {
  const items = await extendRange(page, job, 10);
  await page.evaluate((id) => globalThis.lull.job(id)!.close(), job);
  await expectDoubles(page, job, items);
}

/** Checks that the job ends with each item of its range doubled, once and in order. */
export async function expectDoubles(page: Page, job: string, items: number): Promise<void> {
  expect(await collectJobResults(page, job)).toMatchObject({
    state: 'done',
    results: Array.from({ length: items }, (_, index) => ({ index, value: 2 * index })),
  });
}

/**
 * Waits until the submitting `page` reports that it may close. Submission can finish earlier if no
 * peer is known to store data, as just before a donor's offer arrives; the code is then in one tab
 * only.
 */
export async function waitUntilClosable(page: Page, job: string): Promise<void> {
  await page.waitForFunction((id) => globalThis.lull.job(id)?.closable === true, job, {
    polling: 20,
  });
}

/** Waits until at least `count` items of the job are committed, as `page` sees it. */
export async function waitForCommitted(
  page: Page,
  job: string,
  count: number,
  timeout = 60_000,
): Promise<void> {
  await page.waitForFunction(
    ([id, wanted]) => (globalThis.lull.job(id)?.progress.committed ?? 0) >= wanted,
    [job, count] as const,
    {
      timeout,
      polling: 50,
    },
  );
}

/** The job's final state and all its results, in order. */
export function collectJobResults(page: Page, job: string) {
  return page.evaluate(async (id) => {
    const found = await globalThis.lull.find(id);
    const state = await found.done;
    const results = await found.results();
    return { state, results };
  }, job);
}
