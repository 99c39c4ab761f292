// Into a private network, the way a person goes: by its link, and a click.
import type { Page } from 'playwright-core';
import type { Profile } from './profile.ts';

export const isInvite = (url: string) => new URL(url).hash.startsWith('#join=');

/** A tab in that network, its kernel started there. */
export async function followInvite(profile: Profile, link: string): Promise<Page> {
  const page = await profile.context.newPage();
  await page.goto(link);
  const [join, joined] = [page.getByRole('dialog').getByRole('button', { name: 'Join' }), page.getByText('private:')];
  await join.or(joined).first().waitFor();
  if (await join.isVisible()) await join.click();
  // The page is loaded again: what follows must not be said to the one that goes.
  await joined.waitFor();
  await page.evaluate(() => globalThis.lull.ready);
  return page;
}
