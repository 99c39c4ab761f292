// Runs a suite of suites.mjs: run-tests.mjs [--full | --soak] [step or spec file ...]
import { parseArgs } from 'node:util';
import { ensureBrowser } from '../../client/node/chromium/browser.mjs';
import { ensureReady, orExit } from '../../terminal/prepare.mjs';
import { runSteps } from './step-queue.mjs';
import { full, quick, soak, specStep } from './suites.mjs';
import { saveRun, summaryOf } from './summary.mjs';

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
process.env['CHROMIUM'] = await orExit(ensureBrowser);

const records = await runSteps(steps);
saveRun(suiteName, records);
console.log(summaryOf(records));
if (records.some(({ passed }) => !passed)) process.exitCode = 1;
