// The steps of each test command. Between them, `quick` and `full` run every test once, except
// those tagged @soak-only; suites.full.test.ts checks that.
import { availableParallelism } from 'node:os';
import { delimiter } from 'node:path';

/**
 * @typedef {{ readonly name: string, readonly command: readonly string[], readonly env?:
 * Readonly<Record<string, string>>, readonly runs?: 'background' | 'alone' }} Step A background step
 * may get very little of the processor, so it must not depend on real time.
 */

const npx = ['npx', '--no-install'];
export const vitest = [...npx, 'vitest'];
// The default leaves one core free, which on two is half of the machine.
const unitTests = [...vitest, 'run', '--maxWorkers', String(availableParallelism())];
export const playwright = [...npx, 'playwright', 'test', '--config', 'e2e/playwright.config.ts'];
const simulator = ['node', 'web/dev/runners/run.mjs', '--plain', 'e2e/sim/main.ts'];

/** `npm test`: needs only Node and Chromium. @type {readonly Step[]} */
export const quick = [
  { name: 'types', command: [...npx, 'tsc', '-b'], runs: 'background' },
  {
    name: 'lint',
    command: [...npx, 'oxlint', '--config', '.oxlintrc.json', '--type-aware', '--deny-warnings'],
    runs: 'background',
  },
  { name: 'format', command: [...npx, 'oxfmt', '--check', '.'] },
  { name: 'unit', command: [...unitTests, '--project', 'quick'] },
  { name: 'pages', command: [...unitTests, '--project', 'pages'] },
  { name: 'browser', command: [...playwright, '--project', 'quick', '--workers', '2'] },
];

/** A folder with a newer `node`, on which simulations take less time. .ci/run sets it. */
const newerNode = process.env['UNIT_NODE_FOLDER'];
const onNewerNode = newerNode ? { PATH: `${newerNode}${delimiter}${process.env['PATH']}` } : {};

/** `npm run test:full`: needs what .ci/run installs. @type {readonly Step[]} */
export const full = [
  {
    name: 'unit',
    command: [...unitTests, '--project', 'full', '--project', 'isolated'],
    env: onNewerNode,
  },
  {
    name: 'simulations',
    command: [...unitTests, '--project', 'simulations'],
    env: onNewerNode,
    runs: 'background',
  },
  {
    name: 'fixtures',
    command: ['node', 'web/dev/runners/run.mjs', '--plain', 'e2e/tools/build-fixtures.ts'],
  },
  { name: 'built', command: [...unitTests, '--project', 'built'] },
  { name: 'python', command: ['npm', 'run', 'test:python'] },
  { name: 'browser', command: [...playwright, '--project', 'together', '--workers', '2'] },
  {
    name: 'browser-alone',
    command: [...playwright, '--project', 'alone', '--workers', '1'],
    runs: 'alone',
  },
];

const env = { SOAK: '1' };

/**
 * `npm run soak`: the same tests at their large size, and repeated to expose flakiness.
 * @type {readonly Step[]}
 */
export const soak = [
  { name: 'unit', command: [...unitTests], env },
  { name: 'python', command: ['npm', 'run', 'test:python'], env },
  { name: 'seeds', command: [...simulator, '--seeds', '300'] },
  { name: 'transient', command: [...simulator, '--transient', '--seeds', '100'] },
  { name: 'plants', command: [...simulator, '--plants', '--seeds', '1000'] },
  { name: 'sharded', command: [...simulator, '--sharded', '--seeds', '100'] },
  { name: 'checked', command: [...simulator, '--checked', '--seeds', '50'] },
  {
    name: 'scale',
    command: [...simulator, '--peers', '10000', '--groups', '500', '--churn', '0.3'],
  },
  { name: 'browser', command: [...playwright, '--workers', '1', '--grep', '@soak'], env },
  { name: 'field', command: ['node', 'web/dev/runners/run.mjs', 'e2e/field/main.ts'], env },
  {
    name: 'compatibility',
    command: ['node', 'web/dev/runners/run.mjs', 'e2e/compatibility/main.ts'],
  },
  { name: 'windows', command: ['node', 'web/dev/runners/run.mjs', 'e2e/windows/main.ts'] },
  { name: 'share', command: ['node', 'web/dev/runners/run.mjs', 'e2e/share/main.ts'] },
  {
    name: 'browser-repeated',
    command: [...playwright, '--workers', '1', '--grep-invert', '@soak', '--repeat-each', '3'],
  },
];

/**
 * One spec file, by its name without the extension.
 * @param {string} name
 * @param {boolean} large
 * @returns {Step}
 */
export const specStep = (name, large) => ({
  name,
  command: [...playwright, '--workers', '1', `/${name}.spec.ts`],
  ...(large && { env }),
});
