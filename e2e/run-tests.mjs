// Runs a suite of suites.mjs: run-tests.mjs [--full | --soak] [step or spec file ...]
// A failed step does not stop the run, so one run shows every failure.
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { parseArgs } from 'node:util';
import { ensureBrowser } from '../web/node/chromium/browser.mjs';
import { ensureReady, orExit } from '../web/terminal/prepare.mjs';
import { full, quick, soak, specStep } from './suites.mjs';

const { values, positionals: names } = await orExit(() =>
  parseArgs({
    options: { full: { type: 'boolean' }, soak: { type: 'boolean' } },
    allowPositionals: true,
  }),
);
const suite = values.soak ? soak : values.full ? full : quick;
const steps =
  names.length === 0
    ? suite
    : names.map(
        (name) => suite.find((step) => step.name === name) ?? specStep(name, suite === soak),
      );

await ensureReady();
const CHROMIUM = await orExit(ensureBrowser);
mkdirSync('test-results', { recursive: true });
/** Written by failure-reporter.ts. */
const FAILED_TESTS = resolve('test-results', 'failed.txt');

let summary = '';
for (const { name, command, env } of steps) {
  console.log(`\n== ${name}`);
  writeFileSync(FAILED_TESTS, '');
  const [program = '', ...args] = command;
  const startedAt = performance.now();
  const { status, error } = spawnSync(program, args, {
    stdio: 'inherit',
    env: { ...process.env, CHROMIUM, FAILED_TESTS, ...env },
    shell: process.platform === 'win32',
  });
  if (error !== undefined) console.error(error.message);
  if (status !== 0) process.exitCode = 1;
  const seconds = Math.round((performance.now() - startedAt) / 1000);
  summary += `${status === 0 ? 'passed' : 'FAILED'}  ${name} (${seconds} s)\n${readFileSync(FAILED_TESTS, 'utf8')}`;
}
console.log(`\n== summary\n${summary}`);
