// A fixture: the site of the last release, to be upgraded to this checkout in the middle of a test.
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test as base, expect, type Page } from '@playwright/test';
import { archiveSite } from '../../web/terminal/previous-sites.mjs';
import { Profile, type ProfileOptions } from './profile.ts';
import { builtRelease, releasedServer, releases } from './past-releases.ts';
import { startServer } from './server.ts';

interface Release {
  readonly url: string;
  /** What the release's installed `lull` command runs. */
  readonly cli: string;
  /** The folder with the release's lull.py. */
  readonly pythonPath: string;
  profile(options?: ProfileOptions): Promise<Profile>;
  upgrade(): Promise<void>;
  /** Fails if the page came from the old release's offline cache. */
  expectUpgraded(page: Page): Promise<void>;
}

export const test = base.extend<{ release: Release }>({
  release: [
    // oxlint-disable-next-line no-empty-pattern -- Playwright reads a fixture's dependencies from this pattern
    async ({}, use, { outputDir }) => {
      const folder = await builtRelease(releases.last);
      let server = await startServer({}, undefined, await releasedServer(releases.last));
      const profiles: Profile[] = [];
      await use({
        url: server.url,
        cli: join(folder, 'dist', 'terminal', 'main.js'),
        pythonPath: join(folder, 'public'),
        async profile(options = { browser: 'shared' }) {
          profiles.push(await Profile.open(options));
          return profiles.at(-1)!;
        },
        async upgrade() {
          await server.stop();
          // Retains the replaced site, as a rebuild does.
          await cp(join(folder, 'dist', 'site'), join(outputDir, 'site'), { recursive: true });
          await archiveSite(outputDir);
          server = await startServer({ PREVIOUS_SITES: join(outputDir, 'previous') }, server.port);
        },
        async expectUpgraded(page) {
          const script = await page.locator('script[type=module]').first().getAttribute('src');
          expect(await (await fetch(server.url)).text()).toContain(script);
        },
      });
      await Promise.allSettled(profiles.map((profile) => profile.close()));
      await server.stop();
    },
    { timeout: 180_000 },
  ],
});
