import { defineConfig } from '@playwright/test';
import { record } from '../web/dev/runners/step-records.ts';

// Root cannot use Chromium's sandbox, so its donors would refuse to start.
// browser-sandbox.spec.ts tests both cases.
if (process.getuid?.() === 0) process.env['LULL_NO_SANDBOX'] = '1';
// No test may download from the internet. Those that need packages start a mirror of their own.
for (const source of ['PYTHON_MIRROR', 'REGISTRY_NPM', 'REGISTRY_PYPI'])
  process.env[source] = 'off';
// Each worker loads this file. The CPU time of its browsers and servers counts for its spec file.
const worker = process.env['TEST_WORKER_INDEX'];
if (worker !== undefined) record({ worker, task: process.pid });

export default defineConfig({
  testDir: '.',
  testMatch: '*.spec.ts',
  // Every test is in exactly one project. Parallel tests load the machine, so those of a donor who
  // yields to load, or must stop in time, run alone.
  projects: [
    { name: 'quick', grep: /@quick/, outputDir: '../test-results/quick' },
    {
      name: 'together',
      grepInvert: /@quick|@alone|@soak-only/,
      outputDir: '../test-results/together',
    },
    { name: 'alone', grep: /@alone/, outputDir: '../test-results/alone' },
    { name: 'soak-only', grep: /@soak-only/, outputDir: '../test-results/soak-only' },
  ],
  fullyParallel: false,
  // A deadline only ends a hang. Speed is for `npm run bench`.
  timeout: 300_000,
  expect: { timeout: 30_000 },
  forbidOnly: true,
  reporter: [['list'], ['../web/dev/runners/summary-reporter.ts']],
});
