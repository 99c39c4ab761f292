import type { Page } from 'playwright';

/** Navigates without a reload, which would briefly take the tab out of its group. */
export async function goTo(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => {
    history.pushState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
}
