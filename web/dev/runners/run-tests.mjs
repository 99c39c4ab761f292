// Runs a suite of suites.mjs: run-tests.mjs [--full | --soak] [step or spec file ...]
// A failed step does not stop the run, so one run shows every failure.
import { spawnSync } from 'node:child_process';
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

const records = steps.map(({ name, command: [program = '', ...args], env }) =>
  recordStep(name, (TEST_RECORDS) => {
    console.log(`\n== ${name}`);
    const { status, error } = spawnSync(program, args, {
      stdio: 'inherit',
      env: { ...process.env, CHROMIUM, TEST_RECORDS, ...env },
      shell: process.platform === 'win32',
    });
    if (error !== undefined) console.error(error.message);
    return status === 0;
  }),
);
saveRun(suiteName, records);
console.log(summaryOf(records));
if (records.some(({ passed }) => !passed)) process.exitCode = 1;
