// The process of one step, forked by step-queue.mjs. Its descendants are the step's alone, so their
// CPU time is right even when steps overlap.
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { constants, getPriority, setPriority } from 'node:os';
import { recordStep } from './summary.mjs';

const step = /** @type {import('./suites.mjs').Step} */ (JSON.parse(process.argv[2] ?? ''));

/** Not the lowest priority, at which a test runner could miss its own deadlines for starting. */
function lowerPriority() {
  const nice = Math.max(getPriority(), constants.priority.PRIORITY_BELOW_NORMAL);
  setPriority(nice);
  try {
    // Linux divides the processor among sessions first, and each browser has its own: sched(7).
    writeFileSync('/proc/self/autogroup', String(nice));
  } catch {
    // Without autogroups, the priority of the process is enough.
  }
}

/** @param {string} TEST_RECORDS */
async function passes(TEST_RECORDS) {
  const [program = '', ...args] = step.command;
  try {
    const child = spawn(program, args, {
      stdio: 'inherit',
      env: { ...process.env, TEST_RECORDS, ...step.env },
      // Those two are batch files there. A shell would split other programs' arguments.
      shell: process.platform === 'win32' && ['npm', 'npx'].includes(program),
    });
    const [status] = await once(child, 'exit');
    return status === 0;
  } catch (error) {
    console.error(String(error));
    return false;
  }
}

if (step.runs === 'background') {
  lowerPriority();
  // Ctrl-C does not reach this session, so it ends with the runner.
  if (process.platform === 'linux') process.on('disconnect', () => process.kill(-process.pid));
}
process.send?.(await recordStep(step.name, passes), () => process.exit());
