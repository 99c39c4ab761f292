// A fixture: the site of a past release, to be upgraded to this checkout in the middle of a test.
import { cp } from 'node:fs/promises';
import { join } from 'node:path';
import { test as base, expect, type Page } from '@playwright/test';
import { archiveSite } from '../../web/terminal/previous-sites.mjs';
import { openProfile, type PeerOptions } from './cluster.ts';
import { builtRelease, releases, type BuiltRelease, type ReleaseName } from './past-releases.ts';
import type { Profile } from './profile.ts';
import { startServer } from './server.ts';

export interface Release extends BuiltRelease {
  readonly url: string;
  profile(options?: PeerOptions): Promise<Profile>;
  upgrade(): Promise<void>;
  /** Fails if the page came from the old release's offline cache. */
  expectUpgraded(page: Page): Promise<void>;
}

export const test = base.extend<{ version: ReleaseName; release: Release }>({
  version: ['0.1.0', { option: true }],
  release: [
    async ({ version }, use, { outputDir }) => {
      const built = await builtRelease(releases[version]);
      let server = await startServer({}, 0, built.server);
      const profiles: Profile[] = [];
      await use({
        ...built,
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
