// Runs the programs of past releases on today's code:
// RELEASES=0.4.0 PARTS=python,manual npm run soak -- compatibility
// With --changed, it runs only the last release's tests that have since been changed or deleted.
import { existsSync, mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { record } from '../../web/dev/runners/step-records.ts';
import { releases, type ReleaseName } from '../harness/past-releases.ts';
import { runPythonTests, runTypeScriptTests, type Selection } from './client-tests.ts';
import { parseExceptions, problemsOf } from './exceptions.ts';
import { PastTree } from './history.ts';
import { runManual, runWithCopiedSdk } from './manual-examples.ts';

const runners = {
  python: runPythonTests,
  typescript: runTypeScriptTests,
  manual: runManual,
  'sdk-copy': runWithCopiedSdk,
};
type Part = keyof typeof runners;

const allParts = Object.keys(runners) as Part[];
const partsOf: Record<ReleaseName, readonly Part[]> = {
  '0.6.0': allParts,
  '0.5.0': allParts,
  '0.4.0': allParts,
  'wire 10': allParts,
  'wire 4': allParts,
  '0.2.0': allParts,
  // The client tests of these releases need a harness that no longer exists.
  '0.1.0': ['manual', 'sdk-copy'],
  '0.0.1': ['manual', 'sdk-copy'],
};

const selection: Selection = {
  files: new RegExp(process.env['FILES'] ?? ''),
  onlyChanged: process.argv.includes('--changed'),
};
const isPartial = selection.onlyChanged || 'FILES' in process.env;

function selected<T extends string>(variable: string, all: readonly T[]): T[] {
  const names = process.env[variable]?.split(',') ?? all;
  if (!names.every((name) => all.includes(name as T)))
    throw new Error(`${variable} takes some of: ${all.join(',')}`);
  return all.filter((name) => names.includes(name));
}

function exceptionsOf(release: ReleaseName, part: Part): string[] {
  const list = new URL(`exceptions/${release.replace(' ', '-')}.txt`, import.meta.url);
  return parseExceptions(existsSync(list) ? readFileSync(list, 'utf8') : '', partsOf[release])
    .filter((exception) => exception.part === part)
    .map(({ tests }) => tests);
}

async function check(
  release: ReleaseName,
  part: Part,
): Promise<{ passed: boolean; report: string }> {
  const excepted = exceptionsOf(release, part);
  const folder = mkdtempSync(join(tmpdir(), 'lull-compatibility-'));
  const outcomes = await runners[part](new PastTree(releases[release]), folder, selection);
  const problems = problemsOf(outcomes, excepted, { isPartial });
  const passed = problems.length === 0;
  const successes = outcomes.filter(({ failure }) => failure === undefined);
  for (const { id, ...result } of [...successes, ...problems])
    record({ title: `${release} ${part}: ${id}`, ...result });
  if (passed) rmSync(folder, { recursive: true });
  const verdict = passed ? 'as expected' : `with these problems (its files are in ${folder}):`;
  const report = [
    `${release} ${part}: ${successes.length} of ${outcomes.length} pass, ${verdict}`,
    ...problems.map(
      ({ id, failure }) => `  ${part}: ${id}\n${failure.replaceAll(/^/gm, '      ')}`,
    ),
  ];
  return { passed, report: report.join('\n') };
}

// Chromium cannot use its sandbox as root. playwright.config.ts makes the same exception.
if (process.getuid?.() === 0) process.env['LULL_NO_SANDBOX'] = '1';

const newestFirst = Object.keys(partsOf) as ReleaseName[];
const results = [];
for (const release of selected('RELEASES', selection.onlyChanged ? [newestFirst[0]!] : newestFirst))
  for (const part of selected<Part>('PARTS', isPartial ? ['python', 'typescript'] : allParts))
    if (partsOf[release].includes(part)) results.push(await check(release, part));
if (results.length === 0) throw new Error('These releases have none of these parts.');
// The reports come last, because the runners also print the failures of exceptions.
for (const { report } of results) console.log(report);
// The shared browser would keep the process alive.
process.exit(results.every(({ passed }) => passed) ? 0 : 1);
