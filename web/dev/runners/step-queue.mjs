// Runs steps in order, in two lanes. Each step can fill all cores, so a second one gains only what
// the first leaves idle: the background lane takes that, at a low priority.
import { fork } from 'node:child_process';
import { once } from 'node:events';

/**
 * @typedef {import('./suites.mjs').Step} Step
 * @typedef {import('./summary.mjs').StepRecord} StepRecord
 * @typedef {{ readonly record: StepRecord, readonly output: string }} StepResult Only a background
 * step has `output`. The others print theirs as they run.
 */

/**
 * A failed step does not stop the others, so one run shows every failure.
 * @param {readonly Step[]} steps
 * @param {(step: Step) => Promise<StepResult>} run
 * @param {(text: string) => void} print
 * @returns {Promise<StepRecord[]>} In the order of `steps`.
 */
export async function runSteps(steps, run = runStep, print = console.log) {
  /** @type {StepRecord[]} */
  const records = [];
  /** Printed between foreground steps, so that outputs never mix. @type {string[]} */
  const outputs = [];
  const printOutputs = () => outputs.splice(0).forEach((output) => print(output));
  let background = Promise.resolve();
  const hasForeground = steps.some(({ runs }) => runs !== 'background');
  for (const [at, { runs, ...step }] of steps.entries()) {
    if (runs === 'background' && hasForeground) {
      print(`\n== ${step.name}: queued in the background`);
      background = background.then(async () => {
        const { record, output } = await run({ ...step, runs });
        records[at] = record;
        outputs.push(`\n== ${step.name}\n${output}`);
      });
      continue;
    }
    if (runs === 'alone') await background;
    printOutputs();
    print(`\n== ${step.name}`);
    records[at] = (await run(step)).record;
  }
  await background;
  printOutputs();
  return records;
}

/** @param {Step} step @returns {Promise<StepResult>} */
export async function runStep(step) {
  const inBackground = step.runs === 'background';
  const child = fork(new URL('run-step.mjs', import.meta.url), [JSON.stringify(step)], {
    stdio: inBackground ? ['ignore', 'pipe', 'pipe', 'ipc'] : 'inherit',
    detached: inBackground && process.platform === 'linux',
    execArgv: [],
  });
  /** Stands if the process dies without a report. @type {StepRecord} */
  let record = { name: step.name, startedAt: Date.now(), ms: 0, passed: false, tests: [] };
  let output = '';
  child.on('message', (message) => (record = /** @type {StepRecord} */ (message)));
  for (const stream of [child.stdout, child.stderr])
    stream?.setEncoding('utf8').on('data', (text) => (output += text));
  await once(child, 'close');
  return { record, output };
}
