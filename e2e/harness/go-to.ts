import type { Page } from 'playwright';

/** Within the page, as its links go: a page that is loaded anew leaves the group for a moment. */
export async function goTo(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => {
    history.pushState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
}
