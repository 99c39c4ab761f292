// Joins a private network as a user would: opens the invite link, and joins without donating.
import type { Page } from 'playwright-core';
import { LullError, messageOf } from '../../sdk/errors.ts';
import type { Profile } from './profile.ts';

/** Returns a tab whose kernel has started in that network. */
export async function followInvite(profile: Profile, link: string): Promise<Page> {
  const page = await profile.context.newPage();
  await acceptInvite(page, link).catch((error: unknown) => {
    // Playwright quotes the link, and a LullError hides its key.
    throw new LullError('unreachable', messageOf(error));
  });
  return page;
}

async function acceptInvite(page: Page, link: string): Promise<void> {
  await page.goto(link);
  const [join, joined] = [
    page.getByRole('dialog').getByRole('button', { name: 'Join' }),
    page.getByText('private:'),
  ];
  await join.or(joined).first().waitFor();
  if (await join.isVisible()) await join.click();
  // Joining reloads the page, so wait for the new document before evaluating anything.
  await joined.waitFor();
  await page.evaluate(() => globalThis.lull.ready);
}
