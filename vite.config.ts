import react from '@vitejs/plugin-react';
import { BaseSequencer, type TestSpecification } from 'vitest/node';
import { defineConfig } from 'vitest/config';
import { fileURLToPath } from 'node:url';
import { recordPackages } from './web/dev/build/bundled-packages.ts';
import { chunkGroups, workerChunkName } from './web/dev/build/chunk-groups.ts';
import { siteNotices, thirdPartyNotices } from './web/dev/build/third-party-notices.ts';
import { pythonClient, pythonTerminal } from './web/dev/build/python-client-plugin.ts';
import { samplePrograms } from './web/dev/build/sample-programs-plugin.ts';
import { sdkFiles } from './web/dev/build/sdk-plugin.ts';
import { engineFilesOfSite } from './web/dev/build/engines-plugin.ts';
import { precompress } from './web/dev/build/precompress-plugin.ts';
import { preload } from './web/dev/build/preload-plugin.ts';
import { sandboxPage } from './web/dev/build/sandbox-page-plugin.ts';
import { shimPackages } from './web/dev/build/shim-packages-plugin.ts';
import { serviceWorker } from './web/dev/build/service-worker-plugin.ts';

const page = (name: string) => fileURLToPath(new URL(`web/${name}`, import.meta.url));
const entries = { main: page('index.html'), embed: page('embed.html') };

/** Set by `npm run dev`. */
const devServer = process.env['LULL_DEV_SERVER'];
const serverRoutes = String.raw`^/(directory|peerjs|reports|health|metrics|engines/packages|registry|wheels|[\w.-]+\.(json|whl|tgz))(/|\?|$)`;

const sources = '{web,worker,signaling,e2e}';
/** Tests of the full suite that use only virtual time, and so can run in the background. */
const simulations = '{e2e/sim,web/kernel/integration}/**/*.test.ts';
/** These run the built programs, which another version of Node would build again under them. */
const built = [
  'e2e/specs/clients/*.full.test.ts',
  'web/terminal/handlers/{store,service-user}.full.test.ts',
  'web/terminal/share/run-share.full.test.ts',
];
/** These load node-datachannel, which crashes if two threads of one process load it. */
const native = ['web/client/node/shims/webrtc.test.ts', 'web/terminal/handlers/doctor.test.ts'];
/** These run bundles, whose shims change the globals of the thread. */
const runningBundles = 'web/client/bundler/{bundle-on-host,page/script-bundler}.test.ts';
/** Unit tests that are slow, or need more than Node: `npm run test:full` runs them. */
const fullSuite = [
  `${sources}/**/*.full.test.ts`,
  // Networks of whole kernels.
  simulations,
  'web/client/sdk/{apps,results,scenarios,status,storage}/**/*.test.ts',
  // Python, compilers and compiled programs.
  '{worker/rewriter,web/dashboard/samples,worker/codec,worker/engines,worker/machine}/**/*.test.ts',
  'signaling/process.test.ts',
  ...native,
  runningBundles,
  'web/kernel/services/{resources/aimd-worker-limit,scheduler/selection/fair-share,usage/anomalies/anomaly-detection}.test.ts',
];
/**
 * Tests of the full suite that get a process each. Mocking a shared module has no effect once
 * another file has loaded it.
 */
const isolated = [
  ...native,
  runningBundles,
  'web/client/sdk/scenarios/job-history.test.ts',
  'web/client/sdk/scenarios/ledger-limits.full.test.ts',
  'web/client/node/old-jobs.full.test.ts',
  'web/kernel/services/usage/statement-store.full.test.ts',
];

/**
 * A fresh clone knows nothing of how long each file takes: the simulator's, which take longest, are
 * not to be the last, each alone on one core.
 */
class LongestFirst extends BaseSequencer {
  override async sort(files: TestSpecification[]): Promise<TestSpecification[]> {
    const isLong = ({ moduleId }: TestSpecification) => moduleId.includes('/e2e/sim/');
    const sorted = await super.sort(files);
    return [...sorted.filter(isLong), ...sorted.filter((file) => !isLong(file))];
  }
}

export default defineConfig({
  root: 'web',
  publicDir: '../public',
  plugins: [
    react(),
    sandboxPage(),
    engineFilesOfSite(),
    sdkFiles(),
    pythonClient(),
    pythonTerminal(),
    samplePrograms(),
    shimPackages(),
    serviceWorker(),
    preload(['peerjs']),
    precompress(),
    recordPackages(),
    thirdPartyNotices(siteNotices),
  ],
  server: {
    proxy: devServer === undefined ? {} : { [serverRoutes]: { target: devServer, ws: true } },
  },
  worker: {
    format: 'es',
    plugins: () => [recordPackages(), shimPackages()],
    rollupOptions: { output: { chunkFileNames: workerChunkName } },
  },
  build: {
    outDir: '../dist/site',
    emptyOutDir: true,
    target: 'es2022',
    modulePreload: { polyfill: false },
    assetsInlineLimit: 0,
    rollupOptions: { input: entries, output: { codeSplitting: { groups: chunkGroups(entries) } } },
  },
  test: {
    root: '.',
    projects: [
      {
        extends: true,
        root: '.',
        test: { name: 'quick', include: [`${sources}/**/*.test.ts`], exclude: fullSuite },
      },
      {
        extends: true,
        root: '.',
        test: {
          name: 'pages',
          include: ['web/**/*.test.tsx'],
          environment: './web/dashboard/testing/dom-environment.ts',
        },
      },
      {
        extends: true,
        root: '.',
        test: { name: 'full', include: fullSuite, exclude: [...isolated, ...built, simulations] },
      },
      {
        extends: true,
        root: '.',
        // In the background, a test may take twenty times as long.
        test: {
          name: 'simulations',
          include: [simulations],
          testTimeout: 1_800_000,
          hookTimeout: 1_800_000,
        },
      },
      { extends: true, root: '.', test: { name: 'built', include: built } },
      {
        extends: true,
        root: '.',
        test: { name: 'isolated', include: isolated, isolate: true, pool: 'forks' },
      },
    ],
    reporters: ['default', './web/dev/runners/summary-reporter.ts'],
    environment: 'node',
    setupFiles: ['./web/dev/runners/unit-setup.ts', './web/kernel/testing/print-decisions.ts'],
    // No test may download from the internet.
    env: { PYTHON_MIRROR: 'off', REGISTRY_NPM: 'off', REGISTRY_PYPI: 'off' },
    // Only against hangs: tests have their deadlines in virtual time.
    testTimeout: 180_000,
    hookTimeout: 180_000,
    expect: { poll: { timeout: 30_000 } },
    // No test file changes what another reads, and a process for each file was a fifth of all their
    // time.
    pool: 'threads',
    isolate: false,
    sequence: { sequencer: LongestFirst },
  },
});
