// Records the steps of a test run in test-results/summary, and reports their times, the slowest
// tests and the failures. `node web/dev/runners/summary.mjs quick full` reports the last run of
// those suites.
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';

/**
 * @typedef {{ readonly title: string, readonly ms: number, readonly failure?: string }} TestRecord
 * @typedef {{ readonly name: string, readonly ms: number, readonly passed: boolean,
 * readonly tests: readonly TestRecord[] }} StepRecord
 */

const folder = fileURLToPath(new URL('../../../test-results/summary', import.meta.url));
const slowestShown = 15;

/**
 * Runs a step, whose test runner appends its records to the given file (summary-reporter.ts).
 * @param {string} name
 * @param {(recordsFile: string) => boolean} run Returns whether the step passed.
 * @returns {StepRecord}
 */
export function recordStep(name, run) {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${process.pid}.jsonl`);
  writeFileSync(file, '');
  const startedAt = performance.now();
  const passed = run(file);
  const ms = Math.round(performance.now() - startedAt);
  const lines = readFileSync(file, 'utf8').split('\n').filter(Boolean);
  rmSync(file);
  return { name, ms, passed, tests: lines.map((line) => JSON.parse(line)) };
}

/** @param {string} suite @param {readonly StepRecord[]} steps */
export function saveRun(suite, steps) {
  writeFileSync(join(folder, `${suite}.json`), JSON.stringify(steps));
}

/** @param {string} suite @returns {StepRecord[]} */
function loadRun(suite) {
  const file = join(folder, `${suite}.json`);
  if (!existsSync(file)) return [{ name: suite, ms: 0, passed: false, tests: [] }];
  const steps = /** @type {StepRecord[]} */ (JSON.parse(readFileSync(file, 'utf8')));
  return steps.map((step) => ({ ...step, name: `${suite}: ${step.name}` }));
}

/** @param {number} ms */
const seconds = (ms) => `${Math.round(ms / 1000)} s`.padStart(7);

/** @param {readonly StepRecord[]} steps */
export function summaryOf(steps) {
  const tests = steps.flatMap((step) => step.tests);
  const slowest = tests.toSorted((a, b) => b.ms - a.ms).slice(0, slowestShown);
  const failed = tests.filter(({ failure }) => failure !== undefined);
  const stepLine = (/** @type {StepRecord} */ { name, ms, passed, tests: { length } }) =>
    `${seconds(ms)}  ${passed ? 'passed' : 'FAILED'}  ${name}${length > 0 ? ` (${length} tests)` : ''}`;
  const totalMs = steps.reduce((sum, { ms }) => sum + ms, 0);
  const sections = {
    'slowest tests': slowest.map(({ title, ms }) => `${seconds(ms)}  ${title}`),
    steps: [...steps.map(stepLine), `${seconds(totalMs)}  in all`],
    'failed tests': failed.map(({ title, failure }) => `${title}\n    ${failure}`),
  };
  return Object.entries(sections)
    .filter(([, lines]) => lines.length > 0)
    .map(([heading, lines]) => `\n== ${heading}\n${lines.join('\n')}`)
    .join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log(summaryOf(process.argv.slice(2).flatMap(loadRun)));
