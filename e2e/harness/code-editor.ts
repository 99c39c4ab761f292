import type { Page } from '@playwright/test';

/**
 * Replaces the editor's content using the keyboard. Playwright's `fill` sets a DOM selection, which
 * is lost if the editor is just taking the focus, leaving the old text in place.
 */
export async function writeCode(page: Page, text: string, label = 'Code'): Promise<void> {
  await page.getByLabel(label).and(page.locator('[contenteditable=true]')).press('ControlOrMeta+a');
  if (text === '') await page.keyboard.press('Delete');
  else await page.keyboard.insertText(text);
}
