// Runs a TypeScript program, named by its path in the repository, after installing and building
// what it needs. With --plain the program needs neither the site nor a browser.
import { spawn } from 'node:child_process';
import { fileURLToPath } from 'node:url';
import { ensureBrowser } from '../../client/node/chromium/browser.mjs';
import { ensureInstalled, ensureReady, orExit } from '../../terminal/prepare.mjs';

// Demos and benchmarks download nothing unless a mirror is named.
for (const source of ['PYTHON_MIRROR', 'REGISTRY_NPM', 'REGISTRY_PYPI'])
  process.env[source] ||= 'off';

const parent = process.ppid;
const argv = process.argv.slice(2);
// These benchmarks are simulations, unlike the others.
if (argv[0] === 'e2e/bench/main.ts' && /^(scaling|volunteers|files|class)$/.test(argv[1] ?? ''))
  argv.splice(0, 2, '--plain', `e2e/sim/${argv[1]}/main.ts`);
const plain = argv[0] === '--plain';
const [program, ...args] = plain ? argv.slice(1) : argv;
if (plain) await orExit(ensureInstalled);
else await ensureReady();
const env = plain ? process.env : { ...process.env, CHROMIUM: await orExit(ensureBrowser) };
// Resolved to a full path, because the caller may be in another folder.
const tsx = import.meta.resolve('tsx');
const child = spawn(
  process.execPath,
  ['--import', tsx, fileURLToPath(new URL(`../../../${program}`, import.meta.url)), ...args],
  {
    stdio: 'inherit',
    env,
  },
);
for (const signal of /** @type {const} */ (['SIGINT', 'SIGTERM']))
  process.on(signal, () => child.kill(signal));
// npm passes SIGTERM to the shell that it has started, and dash exits without passing it on.
if (process.env['npm_lifecycle_event'] !== undefined)
  setInterval(() => process.ppid !== parent && child.kill('SIGTERM'), 1_000);
child.on('exit', (code, signal) => process.exit(signal === null ? (code ?? 1) : 1));
