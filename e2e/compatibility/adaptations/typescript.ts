// Edits that fit old TypeScript tests to today's harness and private names.
import type { Adaptations } from './adaptation.ts';

export const forTypeScript: Adaptations = {
  '0.2.0': [
    // The stand-in for the SDK now also gets a callback.
    {
      file: /gateway\/server\.test\.ts$/,
      from: "expect(stored).toEqual(['abc',",
      to: "expect(stored).toMatchObject(['abc',",
    },
  ],
  '0.4.0': [
    // The test's own imitation of the sandbox has become a part of the harness.
    {
      file: /terminal\/bundler\/asset-collector\.test\.ts$/,
      from: /^const inSandbox = [^]*?^\}$/m,
      to: "import { bundle } from '../../client/node/bundler/testing/bundle-project.ts';",
    },
    // Stand-ins for jobs, clocks and the terminal had other interfaces.
    {
      file: /job-runner\.test\.ts$/,
      from: 'stdout: { isTerminal: false,',
      to: '$& isDelivered: async () => true,',
    },
    {
      file: /job-runner\.test\.ts$/,
      from: /(test\('(?:Ctrl-C warns|results are written during)[^]*?fakeNet\(trickle, \{)/g,
      to: '$1 peek: async (from, max) => [0, 1, 2].slice(from, from + max).map((n) => valueAt(n, 1)),',
    },
    {
      file: /formatted-result-stream\.test\.ts$/,
      from: 'async *[Symbol.asyncIterator]()',
      to: 'async *stream()',
    },
    {
      file: /load-program\.test\.ts$/,
      from: /\{\n +PATH: .*\n +\}/,
      to: '{ env: $&, stderr: process.stderr }',
    },
    {
      file: /wrap\.test\.ts$/,
      from: /(class Jobs [^]*?)wrap\(this\.map, .*\(\) => this\.now, fn\)([^]*?class OpenJob \{)/,
      to: `import * as preflight from '../../client/sdk/functions/preflight.ts';
      $1wrap(this.map, new preflight.Preflight(), { wall: () => this.now, after: () => () => {} }, fn)
      $2 async release() {}`,
    },
    // The stand-in's values() hid its failed item, for which a real job gave a fault then too.
    {
      file: /gateway\/server\.test\.ts$/,
      from: /(a mandatory header block is refused.*\n)( +const block[^]*?toBe\(200\);)/,
      to: '$1results = [0, 1, 2].map((index) => ({ ...complete[0], index })); $2 results = complete;',
    },
    // The test reads a page of the manual, which has moved.
    { file: /dry-run\.test\.ts$/, from: /\bcli\.md/g, to: 'changelog.md' },
    // Private names have changed.
    { file: /item-source\.test\.ts$/, from: /given(?=: )|(?<=batch\.)given/g, to: 'inputs' },
    { file: /formatted-result-stream\.test\.ts$/, from: 'output.pieces', to: 'output.chunks' },
    { file: /store-nodes\.test\.ts$/, from: /noStorageReason/g, to: 'noStorageMessage' },
    {
      file: /audit\.test\.ts$/,
      from: /^import \{ auditReason, auditRunningReason \}.*/m,
      to: `const auditReason = "The results are waiting for their audit, which runs only on the submitter's own machine: in a donating tab, or in the Chromium that the terminal, Node and Python start for it.";
      const auditRunningReason = "The audit is running: the submitter's machine is recomputing a sample of the results.";`,
    },

    {
      file: /own-job-only\.test\.ts$/,
      from: 'resourcesClient.computeAnyway',
      to: 'resourcesClient.forceJob',
    },
    { file: /round-trip\.test\.ts$/, from: /\bfindRelease\b/g, to: 'findRetentionRecord' },
    // The private port for an upgrade now takes a cause.
    {
      file: /site-upgrade\.test\.ts$/,
      from: 'outdated.resolve()',
      to: "outdated.resolve('site-upgraded')",
    },
    // The test tries all of today's routes, and has no request bodies or answers for the new ones.
    {
      file: /gateway\/server\.test\.ts$/,
      from: 'if (inJson !== undefined) fits(',
      to: 'if (inJson !== undefined && !(path in bodies)) continue; $&',
    },
    {
      file: /gateway\/server\.test\.ts$/,
      from: 'hasPythonPackage: async',
      to: "pythonVersions: async () => ['python-3.14.0'], pythonPackages: async () => [], pythonRequirements: async () => [], $&",
    },
    // Besides checking the results, the test bounds a donor's attempts, which depend on the length
    // of parts.
    { file: /faulty-donors\.test\.ts$/, from: /expect\(failures\)\.toBeLessThan\(.*/, to: '' },
    // The test is about a variable that the submitter has set.
    { file: /bundle-module\.test\.ts$/, from: /$/, to: "process.env.SCALE = '1000';" },
  ],
  '0.5.0': [
    // The stand-in for a job lacks a method that the gateway now calls.
    {
      file: /attached-jobs\.test\.ts$/,
      from: /open: true,(?=\n +progress,)/,
      to: '$& attach: async () => {},',
    },
    // These exports are no longer refused, so the table must know of them.
    {
      file: /module-cases\.ts$/,
      from: 'argv cwd emitWarning env exitCode hrtime mainModule nextTick platform stderr stdout',
      to: 'arch argv argv0 cwd debugPort emitWarning env execArgv execPath exitCode hrtime mainModule nextTick pid platform ppid sourceMapsEnabled stderr stdout title',
    },
    // The test is about an argument that the submitter has passed.
    { file: /node-modules\.full\.test\.ts$/, from: /$/, to: "process.argv.push('1000');" },
  ],
};
