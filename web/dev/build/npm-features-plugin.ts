// Leaves out of the wheel what needs the site's files, a browser or another large native package.
// Each of these modules is imported on demand, and its substitute says how to get the npm package.
import { fileURLToPath } from 'node:url';
import { normalizePath, type Plugin } from 'vite';

const inWeb = (path: string) =>
  normalizePath(fileURLToPath(new URL(`../../${path}`, import.meta.url)));

const npmFeatures = new Map(
  Object.entries({
    'terminal/handlers/start.ts': 'Hosting a site',
    'terminal/share/run-share.ts': 'Hosting a site',
    'terminal/handlers/store.ts': 'A store node',
    'terminal/handlers/store-maintenance.ts': 'Maintaining a store',
    'terminal/handlers/donors.ts': 'Donating from a terminal',
    'client/node/bundler/build-bundle.ts': 'Bundling JavaScript',
    'client/node/embedded-site.ts': 'LULL_URL names no site, and computing without one',
    'client/node/embedded-store.ts': 'A store node',
    'client/node/local-donors.ts': 'Running a donor or an auditor on this machine',
    'client/node/chromium/browser-channel.ts': 'Connecting through a browser',
  }).map(([path, feature]) => [inWeb(path), feature]),
);
const largePackages = new Set(['lmdb', 'playwright-core', 'rolldown']);

export const withoutNpmFeatures = (): Plugin => ({
  name: 'lull:without-npm-features',
  enforce: 'pre',
  resolveId(id, importer) {
    if (largePackages.has(id.split('/')[0]!))
      this.error(`${importer} imports ${id}, which the wheel lacks. List its feature as npm's.`);
  },
  load(id) {
    const feature = npmFeatures.get(id);
    if (feature === undefined) return undefined;
    return `import { needsNpmPackage } from ${JSON.stringify(inWeb('client/node/needs-npm-package.ts'))};
throw needsNpmPackage(${JSON.stringify(feature)}, process.env);`;
  },
});
