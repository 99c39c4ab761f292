// Leaves out of the wheel what needs the site's files, a browser or another large native package.
// Each of these modules is imported on demand, and its substitute says how to get the npm package.
import { fileURLToPath } from 'node:url';
import { normalizePath, type Plugin } from 'vite';

const inWeb = (path: string) =>
  normalizePath(fileURLToPath(new URL(`../../${path}`, import.meta.url)));

const featuresAt = (features: Record<string, string>) =>
  new Map(Object.entries(features).map(([path, feature]) => [inWeb(path), feature]));

const hostingFeatures = featuresAt({
  'terminal/handlers/start.ts': 'Hosting a site',
  'terminal/share/run-share.ts': 'Hosting a site',
  'terminal/handlers/store.ts': 'A store node',
  'terminal/handlers/store-maintenance.ts': 'Maintaining a store',
});
const npmFeatures = featuresAt({
  'terminal/handlers/donors.ts': 'Donating from a terminal',
  'client/bundler/build-bundle.ts': 'Bundling JavaScript',
  'client/node/bundler/node-host.ts': 'Bundling JavaScript',
  'client/node/embedded-site.ts':
    '"lull share" is not running and LULL_URL names no site. Computing without one',
  'client/node/embedded-store.ts': 'A store node',
  'client/node/local-donors.ts': 'Running a donor or an auditor on this machine',
});

/**
 * Returns the plugin that leaves out the npm package's features. A wheel that `canHost` keeps the
 * server and the store.
 */
export function withoutNpmFeatures(canHost: boolean): Plugin {
  const largePackages = ['playwright-core', 'rolldown', ...(canHost ? [] : ['lmdb'])];
  return {
    name: 'lull:without-npm-features',
    enforce: 'pre',
    resolveId(id, importer) {
      if (largePackages.includes(id.split('/')[0]!))
        this.error(`${importer} imports ${id}, which the wheel lacks. List its feature as npm's.`);
    },
    load(id) {
      const hosting = canHost ? undefined : hostingFeatures.get(id);
      const feature = hosting ?? npmFeatures.get(id);
      if (feature === undefined) return undefined;
      return `import { needsNpmPackage } from ${JSON.stringify(inWeb('client/node/needs-npm-package.ts'))};
throw needsNpmPackage(${JSON.stringify(feature)}, process.env, ${hosting !== undefined});`;
    },
  };
}
