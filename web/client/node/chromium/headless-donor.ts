// Runs and supervises a donor in a dedicated headless Chromium.
import { once } from 'node:events';
import { setTimeout as delay } from 'node:timers/promises';
import type { Page } from 'playwright-core';
import { backoffMs } from '../../../lib/async/backoff.ts';
import { replacedLinkMessage } from '../../../lib/identity/invite-link.ts';
import { defaultLimits } from '../../../protocol/contracts/default-limits.ts';
import { workerMiB } from '../../../protocol/contracts/resources.ts';
import { usableCores, workersPerTabMax } from '../../../protocol/contracts/usable-cores.ts';
import { LullError, messageOf } from '../../sdk/errors.ts';
import type { Limits } from '../../api/types.ts';
import { siteLinkOf, type SiteAddress } from '../site.ts';
import { importIdentityIntoProfile } from './import-identity.ts';
import { followInvite } from './follow-invite.ts';
import { hideDashboard } from './hide-dashboard.ts';
import { moveToOrigin } from './move-origin.ts';
import { donate, Profile } from './profile.ts';
import { chromiumArgsForSite } from './site-args.ts';

/** A browser that keeps crashing must not keep the machine busy. */
const relaunchDelayMs = { first: 2_000, max: 60_000 };

interface DonorOptions {
  readonly runsOthersCode: boolean;
  /** Without a folder, the donor's identity and data are temporary. */
  readonly folder?: string | undefined;
  /** Sets the donor's identity. */
  readonly secret?: string;
}

export class HeadlessDonor {
  readonly #followed = new Set<string>();
  readonly #closed = new AbortController();
  readonly #supervising: Promise<void>;

  private constructor(
    private readonly profile: Profile,
    private page: Page,
    readonly name: string,
    private readonly openTab: () => Promise<Page>,
  ) {
    this.#supervising = this.#supervise().catch(() => undefined);
  }

  /** @throws LullError 'unreachable' */
  static async start(
    address: SiteAddress,
    limits: Partial<Limits>,
    { folder, secret, runsOthersCode }: DonorOptions,
  ): Promise<HeadlessDonor> {
    let profile: Profile | undefined;
    try {
      const opened = (profile = await Profile.open({
        extraArgs: chromiumArgsForSite(address),
        leavesSignals: true,
        runsOthersCode,
        folder,
      }));
      if (folder !== undefined) await moveToOrigin(opened.context, folder, address.origin);
      if (secret !== undefined) await importIdentityIntoProfile(opened, address.origin, secret);
      const openTab = () => openDonorTab(opened, address, limits);
      const page = await openTab();
      return new HeadlessDonor(
        opened,
        page,
        await page.evaluate(() => globalThis.lull.self.name),
        openTab,
      );
    } catch (error) {
      await profile?.close();
      throw new LullError(
        'unreachable',
        `Could not start a donor at ${address.origin}: ${firstLineOf(error)}`,
      );
    }
  }

  /** Explains why it computes on fewer cores than `asked`; undefined if it does not. */
  async coreShortfall(asked: number): Promise<string | undefined> {
    const { limits, coresOfMachine } = await this.page.evaluate(
      () => globalThis.lull.metrics().resources,
    );
    const cores = usableCores(limits, coresOfMachine);
    return cores >= asked
      ? undefined
      : `Each donor computes on ${cores} of the ${asked} cores that you allow. Each needs a core of this machine and ${workerMiB} MiB of --memory, and one donor uses at most ${workersPerTabMax}: for more, start several.`;
  }

  /** Makes the donor track a job whose home is another group. */
  async follow(job: string): Promise<void> {
    this.#followed.add(job);
    await this.page.evaluate(async (id) => void (await globalThis.lull.find(id)), job);
  }

  /**
   * Stops donating, and waits until other peers have the checkpoints of unfinished items. Calls
   * `onWait` if that takes a while.
   */
  async handOver(onWait: () => void): Promise<void> {
    const { page } = this;
    await page.evaluate(() => globalThis.lull.donate(false));
    // Playwright's first wait compiles a large script, which would delay the end of every program.
    const isIdle = () => globalThis.lull.metrics().running.length === 0;
    if (!(await page.evaluate(isIdle)))
      await page.waitForFunction(isIdle, undefined, { polling: 50 });
    const isOver = () => globalThis.lull.metrics().handOver?.state !== 'sending';
    if (await page.evaluate(isOver)) return;
    onWait();
    await page.waitForFunction(isOver, undefined, { polling: 50, timeout: 0 });
  }

  async close(): Promise<void> {
    this.#closed.abort();
    await this.#supervising;
    // A browser that exits tells no peer, so each would wait for this donor's replies.
    await this.page.close().catch(() => undefined);
    await this.profile.close();
  }

  /**
   * Relaunches the browser after a crash, with the same profile, so that jobs need not wait for it
   * forever. Rejects on `close`.
   */
  async #supervise(): Promise<void> {
    const { signal } = this.#closed;
    const aborted = once(signal, 'abort');
    for (;;) {
      await Promise.race([
        aborted,
        new Promise((resolve) => this.page.once('crash', resolve).once('close', resolve)),
      ]);
      signal.throwIfAborted();
      console.error(`lull: The browser of donor ${this.name} has crashed. Restarting it.`);
      for (let attempt = 1; !(await this.#relaunch(attempt)); attempt++);
    }
  }

  async #relaunch(attempt: number): Promise<boolean> {
    await delay(backoffMs(attempt, relaunchDelayMs.first, relaunchDelayMs.max), undefined, {
      signal: this.#closed.signal,
    });
    try {
      await this.profile.reopen();
      this.page = await this.openTab();
    } catch (error) {
      console.error(`lull: Could not restart donor ${this.name}, retrying: ${firstLineOf(error)}`);
      return false;
    }
    // A job may have expired since.
    for (const job of this.#followed) this.follow(job).catch(() => undefined);
    return true;
  }
}

const firstLineOf = (error: unknown) => messageOf(error).split('\n')[0];

async function openDonorTab(
  profile: Profile,
  address: SiteAddress,
  limits: Partial<Limits>,
): Promise<Page> {
  // An invite is answered in the dashboard.
  const invited =
    address.networkKey === null ? undefined : await followInvite(profile, siteLinkOf(address));
  await hideDashboard(profile.context);
  const page = invited ?? (await profile.tab(address.origin));
  page.on('console', (message) => {
    if (message.text() === replacedLinkMessage) console.error(`lull: ${replacedLinkMessage}`);
  });
  await donate(page, { ...(await initialLimits(page)), ...limits });
  return page;
}

/** A profile remembers limits, but those of an earlier run must not apply to this one. */
async function initialLimits(page: Page): Promise<Limits> {
  const { cores, memoryGiB } = await page.evaluate(() => ({
    cores: navigator.hardwareConcurrency,
    memoryGiB: (navigator as { deviceMemory?: number }).deviceMemory,
  }));
  return {
    ...defaultLimits(cores, memoryGiB === undefined ? null : memoryGiB * 1_024),
    cores: 1,
    idleAfterSeconds: 0,
    whenBusy: 'ignore',
  };
}
