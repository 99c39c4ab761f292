// The demo's server and headless donors, and the faults that its keys cause.
import type { Page } from 'playwright';
import { openProfile, type Peer } from '../harness/cluster.ts';
import {
  enablePartitioning,
  healPartition,
  partitionGroups,
} from '../harness/network-partition.ts';
import { donate, waitForMembers } from '../harness/profile.ts';
import { startServer, type Server } from '../harness/server.ts';

/** With three copies of each object, the home needs a fourth donor to repair onto. */
const [homeDonors, otherDonors] = [4, 2];
/** Leaves seats for visitors, and merges the groups only when at most four tabs are left. */
const groupPeersMax = 7;
export const donorsMax = 10;
/** All donors share this machine with the visitor's browser. */
const shareOfTime = 20;

export interface Donor extends Peer {
  readonly name: string;
}

const groupOf = (page: Page): Promise<string> =>
  page.evaluate(() => globalThis.lull.groups().find(({ self }) => self)!.name);

export class DemoNetwork {
  /** The first one submits the job, and is never killed. */
  readonly donors: Donor[] = [];
  #server: Server | undefined;
  #isCut = false;

  get url(): string {
    return this.#server!.url;
  }

  get isCut(): boolean {
    return this.#isCut;
  }

  get #pages(): Page[] {
    return this.donors.map(({ page }) => page);
  }

  async start(): Promise<void> {
    this.#server = await startServer({ GROUP_PEERS_MAX: String(homeDonors) });
    for (const size of [homeDonors, otherDonors]) {
      const donors = await Promise.all(Array.from({ length: size }, () => this.addDonor()));
      await Promise.all(donors.map(({ page }) => waitForMembers(page, size)));
    }
    for (const page of this.#pages)
      await page.waitForFunction(
        () => globalThis.lull.groups().some(({ self, reachable }) => !self && reachable),
        undefined,
        { polling: 100, timeout: 120_000 },
      );
    // The server opens a group only when the others are full. After a restart with a higher limit,
    // tabs return to their groups, and newcomers join the larger one.
    await this.#server.stop();
    this.#server = await startServer({ GROUP_PEERS_MAX: String(groupPeersMax) }, this.#server.port);
  }

  async addDonor(): Promise<Donor> {
    const profile = await openProfile({ headless: true });
    // tsx wraps named functions in this helper, also those that Playwright sends to a page.
    await profile.context.addInitScript('globalThis.__name = (fn) => fn');
    await enablePartitioning(profile);
    const page = await profile.tab(this.url);
    await donate(page, { shareOfTime });
    const donor = { profile, page, name: await page.evaluate(() => globalThis.lull.self.name) };
    this.donors.push(donor);
    return donor;
  }

  /** Crashes a donor's tab, in the submitter's group if possible. Undefined if none is left. */
  async killDonor(): Promise<Donor | undefined> {
    const [home = [], ...others] = (await this.groups()).values();
    const [, victim] = [...home, ...others.flat()];
    if (victim === undefined) return undefined;
    this.donors.splice(this.donors.indexOf(victim), 1);
    await victim.profile.kill();
    await victim.profile.close();
    return victim;
  }

  /** The donors by the name of their group, the submitter's first. */
  async groups(): Promise<Map<string, Donor[]>> {
    const groups = new Map<string, Donor[]>();
    for (const donor of this.donors) {
      const group = await groupOf(donor.page);
      groups.set(group, [...(groups.get(group) ?? []), donor]);
    }
    return groups;
  }

  async cut(): Promise<void> {
    this.#isCut = true;
    await this.maintainCut();
  }

  /** A tab that has joined since the cut would bridge it. */
  async maintainCut(): Promise<void> {
    if (this.#isCut) await partitionGroups(this.#pages);
  }

  async heal(): Promise<void> {
    this.#isCut = false;
    await healPartition(this.#pages);
  }

  /** Needs no event loop, so it works while the process exits. Playwright ends the browser then. */
  killServer(): void {
    void this.#server?.kill();
  }
}
