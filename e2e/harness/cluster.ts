// A server, some donors and a submitter, each a browser profile, for one test.
import { test as base, type Page } from '@playwright/test';
import {
  donate,
  Profile,
  waitForMembers,
  type BrowserKind,
  type ProfileOptions,
} from './profile.ts';
import { startServer, type Server } from './server.ts';

export interface Peer {
  readonly profile: Profile;
  page: Page;
}

export interface Cluster {
  readonly server: Server;
  /** Opens a tab in a new profile, and waits until it has joined. */
  join(path?: string, options?: ProfileOptions): Promise<Peer>;
  /** A profile without a tab yet. */
  profile(options?: ProfileOptions): Promise<Profile>;
  /**
   * Opens `count` donors with one core each and a submitter, all connected. With shared browsers,
   * `own` gives the submitter and the first donors their own browser, so that it can be killed.
   */
  donorsAndSubmitter(
    count: number,
    own?: { readonly submitter?: boolean; readonly donors?: number },
  ): Promise<{ donors: Peer[]; submitter: Peer }>;
}

/**
 * A cluster for all tests of a file, if they are independent. `env` configures the server,
 * `browser` the profiles.
 */
export async function openCluster(
  env: Record<string, string> = {},
  browser: BrowserKind = 'own',
): Promise<{ readonly cluster: Cluster; close(): Promise<void> }> {
  const server = await startServer(env);
  const profiles: Profile[] = [];
  const profile = async (options: ProfileOptions = {}) => {
    const opened = await Profile.open({
      browser: options.extraArgs === undefined ? browser : 'own',
      ...options,
    });
    profiles.push(opened);
    return opened;
  };
  const join = async (path = '/', options: ProfileOptions = {}) => {
    const opened = await profile(options);
    return { profile: opened, page: await opened.tab(server.url + path) };
  };
  const cluster: Cluster = {
    server,
    join,
    profile,
    donorsAndSubmitter: async (count, own = {}) => {
      const isOwn = (at: number) => (at === 0 ? own.submitter === true : at <= (own.donors ?? 0));
      const peers = await Promise.all(
        Array.from({ length: count + 1 }, (_, at) =>
          join('/', isOwn(at) ? { browser: 'own' } : {}),
        ),
      );
      const [submitter, ...donors] = peers as [Peer, ...Peer[]];
      await Promise.all(donors.map(({ page }) => donate(page)));
      await Promise.all(peers.map(({ page }) => waitForMembers(page, count + 1)));
      return { donors, submitter };
    },
  };
  return {
    cluster,
    async close() {
      await Promise.allSettled(profiles.map((opened) => opened.close()));
      await server.stop();
    },
  };
}

/**
 * `test.use({ browsers: 'shared' })` is much faster. Use it unless the test measures time or needs
 * data on disk.
 */
export const test = base.extend<{ browsers: BrowserKind; cluster: Cluster }>({
  browsers: ['own', { option: true }],
  cluster: async ({ browsers }, use) => {
    const { cluster, close } = await openCluster({}, browsers);
    await use(cluster);
    await close();
  },
});
export { expect } from '@playwright/test';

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

/** Submits a job over the range [0, items), and returns its id once the tab may close. */
export function submitRange(
  page: Page,
  name: string,
  code: string,
  items: number,
): Promise<string> {
  return page.evaluate(async (spec) => (await globalThis.lull.submit(spec)).id, {
    name,
    code,
    inputs: { range: [0, items] as [number, number] },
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
