import type { Page } from 'playwright';

/** Navigates without a reload, which would briefly take the tab out of its group. */
export async function goTo(page: Page, path: string): Promise<void> {
  await page.evaluate((to) => {
    history.pushState(null, '', to);
    dispatchEvent(new PopStateEvent('popstate'));
  }, path);
}

/** On the Network page of a network of two machines, opens the card of the other one. */
export async function selectOtherMachine(page: Page): Promise<void> {
  const list = page.getByRole('region', { name: 'Peers' });
  await list.getByRole('cell').filter({ hasNotText: '(you' }).getByRole('button').click();
}
