// Installs the dependencies and builds Lull, if either is missing or stale (judged by content, not
// by time). Plain JavaScript, because a fresh clone has no dependencies yet.
import { spawn } from 'node:child_process';
import { existsSync } from 'node:fs';
import { readFile, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { inputsHash } from './build-inputs.mjs';
import { withBuildLock } from './build-lock.mjs';
import { checkNode } from './node-version.mjs';
import { archiveSite } from './previous-sites.mjs';

const root = fileURLToPath(new URL('../..', import.meta.url));
const stampPath = join(root, 'dist', 'built.txt');
const lockPath = join(root, 'node_modules', '.cache', 'lull-build.lock');

/**
 * Installs the packages of package-lock.json if any is missing or has another version.
 * @returns {Promise<void>}
 * @throws {Error} with a one-line message for the user
 */
export async function ensureInstalled() {
  checkNode();
  if (await isInstalled()) return;
  console.error('Installing dependencies. This happens only once.');
  const env = { ...process.env, PLAYWRIGHT_SKIP_BROWSER_DOWNLOAD: '1' };
  // Not `npm ci`, which deletes node_modules first.
  await run(
    process.platform === 'win32' ? 'npm.cmd' : 'npm',
    ['install', '--no-save', '--include=dev', '--no-audit', '--no-fund', '--loglevel=error'],
    'npm could not install the dependencies. Check your network connection.',
    { env, shell: process.platform === 'win32' },
  );
}

/**
 * Builds dist/site, dist/server and dist/terminal when they are missing or their sources have
 * changed. Packages must be installed.
 * @returns {Promise<void>}
 * @throws {Error} with a one-line message for the user; the build has already printed its own
 * output
 */
export async function ensureBuilt() {
  const sources = `${inputsHash(root)} Node ${process.versions.node}`;
  if (await isBuilt(sources)) return;
  await withBuildLock(
    lockPath,
    async () => {
      if (!(await isBuilt(sources))) await buildAll(sources);
    },
    () => console.error('Waiting for another command to finish the build.'),
  );
}

/** @param {string} sources What the stamp records, once the build has succeeded. */
async function buildAll(sources) {
  console.error('Building the site and the server.');
  // Without a stamp the last build failed, and was never served.
  if (existsSync(stampPath)) await archiveSite(join(root, 'dist'));
  await rm(stampPath, { force: true });
  const vite = join(root, 'node_modules', 'vite', 'bin', 'vite.js');
  const build = (/** @type {string} */ config, /** @type {string} */ what) =>
    run(
      process.execPath,
      [vite, 'build', '-c', config, '--logLevel', 'error'],
      `The ${what} could not be built.`,
    );
  await build('vite.config.ts', 'site');
  await Promise.all([
    build('signaling/vite.config.ts', 'server'),
    build('web/dev/build/terminal.config.ts', 'command line'),
    build('web/dev/build/wheel.config.ts', 'Python wheel'),
  ]);
  await writeFile(stampPath, sources);
}

/** @param {string} sources */
async function isBuilt(sources) {
  const outputs = ['dist/site/index.html', 'dist/server/main.js', 'dist/terminal/main.js'].every(
    (path) => existsSync(join(root, path)),
  );
  return outputs && (await readFile(stampPath, 'utf8').catch(() => '')) === sources;
}

/** Whether every non-optional package of the lock file is in npm's record of node_modules. */
async function isInstalled() {
  const packages = async (/** @type {string} */ path) => {
    const text = await readFile(join(root, path), 'utf8').catch(() => '{}');
    return (
      /** @type {Record<string, { version?: string; optional?: boolean; peer?: boolean }>} */ (
        JSON.parse(text).packages ?? {}
      )
    );
  };
  const required = await packages('package-lock.json');
  const present = await packages('node_modules/.package-lock.json');
  return Object.entries(required).every(
    ([path, { version, optional }]) =>
      path === '' ||
      optional === true ||
      (present[path]?.version === version && existsSync(join(root, path))),
  );
}

/**
 * Runs a command with its output on standard error, because standard output is reserved for
 * results.
 * @param {string} command
 * @param {readonly string[]} args
 * @param {string} failed A one-line error message for the user.
 * @param {import('node:child_process').SpawnOptions} [options]
 * @returns {Promise<void>}
 */
function run(command, args, failed, options = {}) {
  return new Promise((resolve, reject) => {
    const child = spawn(command, args, { cwd: root, stdio: ['ignore', 2, 2], ...options });
    child.on('error', (error) => reject(new Error(`${failed} (${error.message})`)));
    child.on('exit', (code) => (code === 0 ? resolve() : reject(new Error(failed))));
  });
}

/**
 * Runs a startup step. On failure, prints a one-line message and exits.
 * @template T
 * @param {() => T | Promise<T>} step
 */
export async function orExit(step) {
  try {
    return await step();
  } catch (error) {
    console.error(error instanceof Error ? error.message : String(error));
    process.exit(1);
  }
}

/** Installs and builds as needed. On failure, prints a one-line message and exits. */
export async function ensureReady() {
  await orExit(ensureInstalled);
  await orExit(ensureBuilt);
}

if (process.argv[1] === fileURLToPath(import.meta.url)) {
  // npm also runs "prepare" after every install in a checkout. It sets npm_package_resolved only
  // when it builds a package.
  const isCheckoutInstall =
    process.env['npm_lifecycle_event'] === 'prepare' &&
    process.env['npm_package_resolved'] === undefined;
  if (!isCheckoutInstall) await ensureReady();
}
