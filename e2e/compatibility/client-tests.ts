// Runs a past release's client tests in a copy of today's tree, with today's harness.
import { execFileSync, spawnSync } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';
import { dirname, join, posix } from 'node:path';
import { adapted } from './adaptations.ts';
import {
  changedPythonTests,
  pythonDefinitions,
  withOnlyChangedTests,
  type Definition,
} from './changed-tests.ts';
import type { Outcome } from './exceptions.ts';
import { currentFiles, root, type PastTree } from './history.ts';
import { outcomesIn } from './junit.ts';
import { withMovedModules, withMovedPythonModules } from './moved-imports.ts';

/** Matches the tables of test cases, which are stored among the harness's files. */
const cases = /^web\/.*-cases\.(json|ts)$/;
/**
 * Matches a release's Python test files, except for the harness and the check of the source's
 * layout, of which today's versions are used.
 */
const pythonFiles =
  /^web\/python\/tests\/(?!conftest|open_gateway|stub_gateway|step_records|test_layers)/;
/**
 * Matches the tests of what a program passes and gets: options, flags, routes, settings and output.
 */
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

export interface Selection {
  readonly files: RegExp;
  /** Whether to leave out the tests that today's suites still run unchanged. */
  readonly onlyChanged: boolean;
}

const isPythonTest = (file: string): boolean => /\/test_\w+\.py$/.test(file);

export function runPythonTests(past: PastTree, folder: string, selection: Selection): Outcome[] {
  const files = past.files(pythonFiles);
  const selected = files.filter((file) => isPythonTest(file) && selection.files.test(file));
  const tests = selection.onlyChanged ? changedPythonTestsIn(past, selected) : selected;
  // Without a filter, pytest would run today's tests too.
  if (tests.length === 0) return [];
  overlay(past, new Map(files.map((file) => [file, forToday(past, file)])), folder);
  return run(join(folder, 'web/python'), (report) => [
    ...'python3 -B -m pytest -q --tb=short --numprocesses auto'.split(' '),
    ...['-m', 'not soak_only', '--continue-on-collection-errors'],
    // A test that waits for a private call may now wait for ever.
    ...['-o', 'faulthandler_timeout=180', '-o', 'faulthandler_exit_on_timeout=true'],
    ...['-o', 'junit_family=xunit1', `--junitxml=${report}`],
    ...tests.map((test) => posix.relative('web/python', test)),
  ]);
}

/**
 * Returns the helper modules' definitions, and the scripts and tables, in the release and today.
 */
function sharedDefinitions(past: PastTree, files: readonly string[]): [Definition[], Definition[]] {
  const definitionsIn = (read: (file: string) => string) =>
    files.flatMap((file) =>
      /\/tests\/\w+\.py$/.test(file)
        ? pythonDefinitions(read(file))
        : { names: [posix.basename(file)], text: read(file) },
    );
  return [
    definitionsIn((file) => adapted(String(past.read(file)), file, past.commit)),
    definitionsIn((file) => past.currentText(file)),
  ];
}

/** Returns pytest's ids for the past tests in `files` that have since been changed or deleted. */
function changedPythonTestsIn(past: PastTree, files: readonly string[]): string[] {
  const helpers = past.files(pythonFiles).filter((file) => !isPythonTest(file));
  const [pastShared, currentShared] = sharedDefinitions(past, [...helpers, ...past.files(cases)]);
  return files.flatMap((file) =>
    changedPythonTests(
      { source: String(past.read(file)), shared: pastShared },
      { source: past.currentText(file), shared: currentShared },
    ).map((name) => `${file}::${name}`),
  );
}

export function runTypeScriptTests(
  past: PastTree,
  folder: string,
  selection: Selection,
): Outcome[] {
  const tests = new Map<string, string>();
  const [pastShared, currentShared] = sharedDefinitions(past, past.files(cases));
  for (const file of past.files(typeScriptTests).filter((one) => selection.files.test(one))) {
    const whole = String(forToday(past, file));
    const source = selection.onlyChanged
      ? withOnlyChangedTests(
          { source: whole, shared: pastShared },
          { source: past.currentText(file), shared: currentShared },
        )
      : whole;
    if (source !== undefined) tests.set(file, source);
  }
  // Without a filter, Vitest would run today's tests.
  if (tests.size === 0) return [];
  overlay(past, tests, folder);
  return run(folder, (report) => [
    ...`npx --no-install vitest run --maxWorkers ${availableParallelism()}`.split(' '),
    // A `describe` may have lost all its tests.
    '--passWithNoTests',
    ...['--reporter=dot', '--reporter=junit', `--outputFile.junit=${report}`],
    ...tests.keys(),
  ]);
}

function overlay(
  past: PastTree,
  sources: ReadonlyMap<string, string | Buffer>,
  folder: string,
): void {
  // Some tests take an even older client from the history.
  execFileSync('git', ['clone', '--quiet', '--shared', '--no-checkout', root, folder]);
  for (const file of currentFiles()) cpSync(join(root, file), join(folder, file));
  symlinkSync(join(root, 'node_modules'), join(folder, 'node_modules'));
  const tables = past.files(cases).map((file) => [file, forToday(past, file)] as const);
  for (const [file, source] of [...sources, ...tables]) {
    mkdirSync(dirname(join(folder, file)), { recursive: true });
    writeFileSync(join(folder, file), source);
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
