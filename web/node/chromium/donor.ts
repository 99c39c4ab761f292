// A donor in a headless Chromium of its own.
import type { Page } from 'playwright-core';
import { defaultLimits } from '../../kernel/protocol/default-limits.ts';
import { LullError } from '../../sdk/errors.ts';
import type { Limits } from '../../sdk/types.ts';
import { linkOf, type SiteAddress } from '../site.ts';
import { adoptIdentity } from './identity.ts';
import { followInvite } from './invite.ts';
import { donate, Profile } from './profile.ts';
import { argsFor } from './site-args.ts';

export class Donor {
  private constructor(
    private readonly profile: Profile,
    private readonly page: Page,
    readonly name: string,
  ) {}

  /** Without a `folder`, its identity and data end with it. With a `secret`, it has that identity. @throws LullError 'unreachable' */
  static async start(address: SiteAddress, limits: Partial<Limits>, folder?: string, secret?: string): Promise<Donor> {
    let profile: Profile | undefined;
    try {
      profile = await Profile.open({ extraArgs: argsFor(address), leavesSignals: true, folder });
      if (secret !== undefined) await adoptIdentity(profile, address.origin, secret);
      const page = address.networkKey === null ? await profile.tab(address.origin) : await followInvite(profile, linkOf(address));
      await donate(page, { ...(await initialLimits(page)), ...limits });
      return new Donor(profile, page, await page.evaluate(() => globalThis.lull.self.name));
    } catch (error) {
      await profile?.close();
      const [why] = (error instanceof Error ? error.message : String(error)).split('\n');
      throw new LullError('unreachable', `No donor could be started at ${address.origin}: ${why}`);
    }
  }

  /** Makes it keep up with a job whose home is another group. */
  async follow(job: string): Promise<void> {
    await this.page.evaluate(async (id) => void (await globalThis.lull.find(id)), job);
  }

  /** Stops donating, and waits until others have what long items have reached here. `onWait` is called if that takes a while. */
  async handOver(onWait: () => void): Promise<void> {
    const { page } = this;
    await page.evaluate(() => globalThis.lull.donate(false));
    await page.waitForFunction(() => globalThis.lull.metrics().running.length === 0, undefined, { polling: 50 });
    const isOver = () => globalThis.lull.metrics().handOver?.state !== 'sending';
    if (await page.evaluate(isOver)) return;
    onWait();
    await page.waitForFunction(isOver, undefined, { polling: 50, timeout: 0 });
  }

  close(): Promise<void> {
    return this.profile.close();
  }
}

/** A profile remembers limits, but those of an earlier run must not apply to this one. */
async function initialLimits(page: Page): Promise<Limits> {
  const memoryGiB = await page.evaluate(() => (navigator as { deviceMemory?: number }).deviceMemory);
  return { ...defaultLimits(1, memoryGiB === undefined ? null : memoryGiB * 1_024), idleAfterSeconds: 0, whenBusy: 'ignore' };
}
