// Finds an installed browser. If there is none, installs it on Debian, or fails with instructions.
import { execFileSync, spawnSync } from 'node:child_process';
import { accessSync, constants } from 'node:fs';
import { browserPaths } from './browser-paths.mjs';
import { installAdvice } from './install-advice.mjs';
import { isSnap } from './snap.mjs';

const firefoxPaths = [
  '/usr/bin/firefox-esr',
  '/usr/bin/firefox',
  '/snap/bin/firefox',
  '/Applications/Firefox.app/Contents/MacOS/firefox',
  'C:\\Program Files\\Mozilla Firefox\\firefox.exe',
];

/** @returns {string | undefined} */
export const findBrowser = () =>
  firstExecutable([process.env['CHROMIUM']]) ??
  preferredBrowser(browserPaths(process.platform, process.env));

/**
 * A snap is the last resort, because it cannot open most folders.
 * @param {readonly string[]} paths
 */
export const preferredBrowser = (paths) =>
  firstExecutable(paths.filter((path) => !isSnap(path))) ?? firstExecutable(paths);

const findFirefox = () => firstExecutable([process.env['FIREFOX'], ...firefoxPaths]);

/** @param {readonly (string | undefined)[]} paths */
function firstExecutable(paths) {
  return paths.find((path) => {
    if (path === undefined || path === '') return false;
    try {
      accessSync(path, constants.X_OK);
      return true;
    } catch {
      return false;
    }
  });
}

/**
 * Firefox's path, for tests that need a second browser.
 * @throws {Error} with a one-line message for the user
 */
export function ensureFirefox() {
  const found = findFirefox() ?? (installOnDebian('firefox-esr') ? findFirefox() : undefined);
  if (found !== undefined) return found;
  throw new Error(
    'This test needs Firefox: install it (Debian: sudo apt-get install -y firefox-esr) or set FIREFOX to its path.',
  );
}

/**
 * Chromium's path.
 * @throws {Error} with a one-line message for the user
 */
export function ensureBrowser() {
  const found = findBrowser() ?? (installOnDebian('chromium') ? findBrowser() : undefined);
  if (found !== undefined) return found;
  throw new Error(
    `Chromium was not found: ${installAdvice()}, or set CHROMIUM to the path of Chromium, Chrome or Edge.`,
  );
}

/** @param {string} name The Debian package. */
export function installOnDebian(name) {
  const hasApt = spawnSync('apt-get', ['--version'], { stdio: 'ignore' }).status === 0;
  if (!hasApt || process.getuid?.() !== 0) return false;
  // Standard output is reserved for results.
  console.error(`${name} was not found. Installing it with apt-get...`);
  try {
    execFileSync('apt-get', ['update', '-qq'], { stdio: ['ignore', 2, 2] });
    execFileSync('apt-get', ['install', '-y', '-qq', name], {
      stdio: ['ignore', 'ignore', 2],
      env: { ...process.env, DEBIAN_FRONTEND: 'noninteractive' },
    });
    return true;
  } catch {
    return false;
  }
}
