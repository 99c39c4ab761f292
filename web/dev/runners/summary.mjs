// Records the steps of a test run in test-results/summary, and reports their times, the costliest
// files, the slowest tests and the failures. `node web/dev/runners/summary.mjs quick full` reports
// the last run of those suites.
import {
  closeSync,
  existsSync,
  mkdirSync,
  openSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { CpuMeter } from './cpu-meter.mjs';
import { canMeasureCpu } from './process-tree.mjs';

/**
 * @typedef {import('./cpu-meter.mjs').WorkerRecord} WorkerRecord
 * @typedef {{ readonly title: string, readonly ms: number, readonly failure?: string }} TestRecord
 * @typedef {{ readonly name: string, readonly startedAt: number, readonly ms: number,
 * readonly passed: boolean, readonly tests: readonly TestRecord[], readonly cpuMs?: number,
 * readonly cpuMsByFile?: Readonly<Record<string, number>> }} StepRecord CPU times need Linux.
 */

const folder = fileURLToPath(new URL('../../../test-results/summary', import.meta.url));
const slowestShown = 15;
const costliestShown = 25;
const sampleEveryMs = 500;

/**
 * Runs a step, whose test runner appends its records to the given file (step-records.ts).
 * @param {string} name
 * @param {(recordsFile: string) => Promise<boolean>} run Returns whether the step passed.
 * @returns {Promise<StepRecord>}
 */
export async function recordStep(name, run) {
  mkdirSync(folder, { recursive: true });
  const file = join(folder, `${process.pid}.jsonl`);
  const descriptor = openSync(file, 'w+');
  const meter = canMeasureCpu ? new CpuMeter() : undefined;
  /** @type {TestRecord[]} */
  const tests = [];
  let unfinished = Buffer.alloc(0);
  const sample = () => {
    // Continues where the last read ended, which may be within a line.
    const bytes = Buffer.concat([unfinished, readFileSync(descriptor)]);
    const end = bytes.lastIndexOf('\n') + 1;
    unfinished = bytes.subarray(end);
    for (const line of bytes.toString('utf8', 0, end).split('\n').filter(Boolean)) {
      const record = /** @type {TestRecord | WorkerRecord} */ (JSON.parse(line));
      if ('worker' in record) meter?.note(record);
      else tests.push(record);
    }
    meter?.sample();
  };
  const sampling = setInterval(sample, sampleEveryMs);
  const startedAt = Date.now();
  const passed = await run(file);
  const ms = Date.now() - startedAt;
  clearInterval(sampling);
  sample();
  closeSync(descriptor);
  rmSync(file);
  const cpu = meter && { cpuMs: meter.cpuMs, cpuMsByFile: meter.cpuMsByFile };
  return { name, startedAt, ms, passed, tests, ...cpu };
}

/** @param {string} suite @param {readonly StepRecord[]} steps */
export function saveRun(suite, steps) {
  writeFileSync(join(folder, `${suite}.json`), JSON.stringify(steps));
}

/** @param {string} suite @returns {StepRecord[]} */
function loadRun(suite) {
  const file = join(folder, `${suite}.json`);
  if (!existsSync(file)) return [{ name: suite, startedAt: 0, ms: 0, passed: false, tests: [] }];
  const steps = /** @type {StepRecord[]} */ (JSON.parse(readFileSync(file, 'utf8')));
  return steps.map((step) => ({ ...step, name: `${suite}: ${step.name}` }));
}

/** @param {number} ms */
const seconds = (ms) => `${Math.round(ms / 1000)} s`.padStart(7);

/** The time in which at least one of them ran. @param {readonly StepRecord[]} steps */
function elapsedMs(steps) {
  let [totalMs, countedUntil] = [0, 0];
  for (const { startedAt, ms } of steps.toSorted((a, b) => a.startedAt - b.startedAt)) {
    const from = Math.max(countedUntil, startedAt);
    countedUntil = Math.max(countedUntil, startedAt + ms);
    totalMs += countedUntil - from;
  }
  return totalMs;
}

/** @param {readonly StepRecord[]} steps */
export function summaryOf(steps) {
  const tests = steps.flatMap((step) => step.tests);
  const slowest = tests.toSorted((a, b) => b.ms - a.ms).slice(0, slowestShown);
  const failed = tests.filter(({ failure }) => failure !== undefined);
  const costliest = steps
    .flatMap(({ name, cpuMsByFile = {} }) =>
      Object.entries(cpuMsByFile).map(([file, ms]) => ({ title: `${file} (${name})`, ms })),
    )
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, costliestShown);
  const hasCpu = steps.some(({ cpuMs }) => cpuMs !== undefined);
  const times = (/** @type {readonly StepRecord[]} */ some) => {
    const cpuMs = some.reduce((sum, step) => sum + (step.cpuMs ?? 0), 0);
    return seconds(elapsedMs(some)) + (hasCpu ? ` ${seconds(cpuMs)} CPU` : '');
  };
  const stepLine = (/** @type {StepRecord} */ step) =>
    `${times([step])}  ${step.passed ? 'passed' : 'FAILED'}  ${step.name}${step.tests.length > 0 ? ` (${step.tests.length} tests)` : ''}`;
  const sections = {
    'slowest tests': slowest.map(({ title, ms }) => `${seconds(ms)}  ${title}`),
    'costliest files': costliest.map(({ title, ms }) => `${seconds(ms)} CPU  ${title}`),
    steps: [...steps.map(stepLine), `${times(steps)}  in all`],
    'failed tests': failed.map(({ title, failure }) => `${title}\n    ${failure}`),
  };
  return Object.entries(sections)
    .filter(([, lines]) => lines.length > 0)
    .map(([heading, lines]) => `\n== ${heading}\n${lines.join('\n')}`)
    .join('\n');
}

if (process.argv[1] === fileURLToPath(import.meta.url))
  console.log(summaryOf(process.argv.slice(2).flatMap(loadRun)));
