// Runs the examples of the last release's manual on today's code: npm run soak -- compatibility
import { spawnSync } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { record } from '../../web/dev/runners/step-records.ts';
import { lastRelease, unpack } from '../harness/past-releases.ts';
import { runManual } from './manual-examples.ts';

// Chromium cannot use its sandbox as root. playwright.config.ts makes the same exception.
if (process.getuid?.() === 0) process.env['LULL_NO_SANDBOX'] = '1';

const manual = mkdtempSync(join(tmpdir(), 'lull-manual-'));
unpack(lastRelease, manual, 'README.md', 'docs');

const outcomes = await runManual(manual);
for (const outcome of outcomes) record(outcome);
const failed = outcomes.filter(({ failure }) => failure !== undefined);

const python = spawnSync('python3', ['-B', '-m', 'pytest', '-q', 'tests/test_guide_examples.py'], {
  cwd: new URL('../../web/python', import.meta.url),
  env: { ...process.env, MANUAL: manual },
  stdio: 'inherit',
});
rmSync(manual, { recursive: true });

for (const { title, failure } of failed) console.log(`${title}\n${failure}\n`);
const passes = outcomes.length - failed.length;
console.log(`${passes} of ${outcomes.length} examples in JavaScript and the shell pass.`);
// The shared browser would keep the process alive.
process.exit(passes > 0 && failed.length === 0 && python.status === 0 ? 0 : 1);
