// A fixture: the site of the last release, to be upgraded to this checkout in the middle of a test.
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test as base, expect, type Page } from '@playwright/test';
import { archiveSite } from '../../web/terminal/previous-sites.mjs';
import { openProfile, type PeerOptions } from './cluster.ts';
import { builtRelease, lastRelease } from './past-releases.ts';
import type { Profile } from './profile.ts';
import { startServer } from './server.ts';

interface Release {
  readonly url: string;
  profile(options?: PeerOptions): Promise<Profile>;
  upgrade(): Promise<void>;
  /** Fails if the page came from the old release's offline cache. */
  expectUpgraded(page: Page): Promise<void>;
}

export const test = base.extend<{ release: Release }>({
  release: [
    // oxlint-disable-next-line no-empty-pattern -- Playwright reads the pattern to learn what a fixture needs
    async ({}, use, { outputDir }) => {
      const built = await builtRelease(lastRelease);
      let server = await startServer({}, 0, built.server);
      const profiles: Profile[] = [];
      await use({
        url: server.url,
        async profile(options) {
          const profile = await openProfile(options);
          profiles.push(profile);
          return profile;
        },
        async upgrade() {
          await server.stop();
          // Retains the replaced site, as a rebuild does.
          await cp(built.site, join(outputDir, 'site'), { recursive: true });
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
