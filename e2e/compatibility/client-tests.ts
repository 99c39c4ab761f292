// Runs a past release's client tests in a copy of today's tree, with today's harness.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { adapted } from './adaptations.ts';
import type { Outcome } from './exceptions.ts';
import { currentFiles, root, type PastTree } from './history.ts';
import { outcomesIn } from './junit.ts';
import { withMovedModules, withMovedPythonModules } from './moved-imports.ts';

/** Tables of cases, which lie among the harness. */
const cases = /^web\/.*-cases\.(json|ts)$/;
const pythonFiles = /^web\/python\/tests\/(?!conftest|open_gateway|stub_gateway|step_records)/;
/** The tests of what a program passes and gets: options, flags, routes, settings and output. */
const typeScriptTests = new RegExp(
  `^(${[
    'web/(client/)?sdk/(scenarios|spec|submit)/[\\w-]+',
    'web/client/node/(api-contract|handover|module-files|remote-apps|bundler/.+)',
    'web/terminal/(app-clients|commands|gnu-parallel)\\.full',
    'web/terminal/(parse-arguments|round-trip|handlers/(apps|dry-run|job-runner))',
    'web/terminal/(bundler|gateway|input|output|resume|submission)/[\\w-]+',
    'signaling/(options-from-environment|parse-arguments)',
  ].join('|')})\\.test\\.ts$`,
);

export function runPythonTests(past: PastTree, folder: string): Outcome[] {
  const files = past.files(pythonFiles);
  overlay(past, files, folder);
  const tests = files.filter((file) => /\/test_\w+\.py$/.test(file));
  return run(join(folder, 'web/python'), (report) => [
    ...'python3 -B -m pytest -q --tb=short --numprocesses auto'.split(' '),
    ...['-m', 'not soak_only', '--continue-on-collection-errors'],
    // A test that waits for a private call may now wait for ever.
    ...['-o', 'faulthandler_timeout=180', '-o', 'faulthandler_exit_on_timeout=true'],
    ...['-o', 'junit_family=xunit1', `--junitxml=${report}`],
    ...tests.map((file) => posix.relative('web/python', file)),
  ]);
}

export function runTypeScriptTests(past: PastTree, folder: string): Outcome[] {
  const tests = past.files(typeScriptTests);
  // Without a filter, Vitest would run today's tests.
  if (tests.length === 0) return [];
  overlay(past, tests, folder);
  return run(folder, (report) => [
    ...`npx --no-install vitest run --maxWorkers ${availableParallelism()}`.split(' '),
    ...['--reporter=dot', '--reporter=junit', `--outputFile.junit=${report}`],
    ...tests,
  ]);
}

function overlay(past: PastTree, files: readonly string[], folder: string): void {
  // Some tests take an even older client from the history.
  execFileSync('git', ['clone', '--quiet', '--shared', '--no-checkout', root, folder]);
  for (const file of currentFiles()) cpSync(join(root, file), join(folder, file));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  for (const file of [...files, ...past.files(cases)]) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), forToday(past, file));
  }
}

function forToday(past: PastTree, file: string): string | Buffer {
  const bytes = past.read(file);
  if (!/\.(py|ts)$/.test(file)) return bytes;
  const source = adapted(String(bytes), file, past.commit);
  return file.endsWith('.py')
    ? withMovedPythonModules(source, past)
    : withMovedModules(source, file, past);
}

function run(cwd: string, commandFor: (report: string) => string[]): Outcome[] {
  const report = join(cwd, 'report.xml');
  const [program, ...args] = commandFor(report);
  // The step's summary must not list the exceptions as failures. With CI, no snapshot is written.
  const env = { ...process.env, TEST_RECORDS: undefined, CI: '1' };
  const { status } = spawnSync(program!, args, { cwd, env, stdio: 'inherit' });
  const outcomes = outcomesIn(readFileSync(report, 'utf8'));
  if (status !== 0 && (status !== 1 || outcomes.every(({ failure }) => failure === undefined)))
    throw new Error(`${program} ended with status ${status}, for which no test accounts.`);
  return outcomes;
}
