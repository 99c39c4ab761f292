// User actions on the app pages.
import { expect, type Locator, type Page } from '@playwright/test';

/** Hosts a sample from its tile, for anybody to call, and returns its id. */
export async function hostSample(page: Page, name: string): Promise<string> {
  await page.getByRole('navigation').getByRole('link', { name: 'Apps' }).click();
  await page.getByRole('button', { name }).click();
  await page.getByLabel('Only people I invite').uncheck();
  return pressHost(page);
}

export async function pressHost(page: Page): Promise<string> {
  await page.getByRole('button', { name: 'Host app' }).click();
  await expect(page).toHaveURL(/\/apps\/[0-9a-f]{64}$/, { timeout: 90_000 });
  return page.url().slice(-64);
}

/** Types a call, and returns the locator of its response. */
export async function typeCall(page: Page, line: string): Promise<Locator> {
  const prompt = page.getByRole('region', { name: 'Calls' }).getByRole('textbox');
  await prompt.fill(line);
  await prompt.press('Enter');
  return page.locator('.exchange > div').last();
}
