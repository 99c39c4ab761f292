// A shell for each browser test.
import { mkdir } from 'node:fs/promises';
import { test as base } from '@playwright/test';
import { Shell } from './user-shell.ts';

export * from './user-shell.ts';

export const test = base.extend<{ shell: Shell }>({
  // oxlint-disable-next-line no-empty-pattern -- Playwright reads the pattern to learn what a fixture needs
  shell: async ({}, use, { outputDir }) => {
    await mkdir(outputDir, { recursive: true });
    const shell = new Shell(outputDir);
    await use(shell);
    await shell.close();
  },
});
