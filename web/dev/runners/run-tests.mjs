// Runs a suite of suites.mjs: run-tests.mjs [--full | --soak] [step or spec file ...]
// A failed step does not stop the run, so one run shows every failure.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { parseArgs } from 'node:util';
import { ensureBrowser } from '../../client/node/chromium/browser.mjs';
import { ensureReady, orExit } from '../../terminal/prepare.mjs';
import { full, quick, soak, specStep } from './suites.mjs';
import { recordStep, saveRun, summaryOf } from './summary.mjs';

const { values, positionals: names } = await orExit(() =>
  parseArgs({
    options: { full: { type: 'boolean' }, soak: { type: 'boolean' } },
    allowPositionals: true,
  }),
);
const suiteName = values.soak ? 'soak' : values.full ? 'full' : 'quick';
const suite = { quick, full, soak }[suiteName];
const steps =
  names.length === 0
    ? suite
    : names.map(
        (name) => suite.find((step) => step.name === name) ?? specStep(name, suite === soak),
      );

await ensureReady();
const CHROMIUM = await orExit(ensureBrowser);

/** @param {import('./suites.mjs').Step} step @param {string} TEST_RECORDS */
async function passes({ name, command: [program = '', ...args], env }, TEST_RECORDS) {
  console.log(`\n== ${name}`);
  try {
    const child = spawn(program, args, {
      stdio: 'inherit',
      env: { ...process.env, CHROMIUM, TEST_RECORDS, ...env },
      shell: process.platform === 'win32',
    });
    const [status] = await once(child, 'exit');
    return status === 0;
  } catch (error) {
    console.error(String(error));
    return false;
  }
}

const records = [];
for (const step of steps) records.push(await recordStep(step.name, (file) => passes(step, file)));
saveRun(suiteName, records);
console.log(summaryOf(records));
if (records.some(({ passed }) => !passed)) process.exitCode = 1;
