// A lock file that makes commands which start together build only once. It holds its owner's
// process id, because a build that is ended by Ctrl-C leaves the file behind.
import { mkdir, readFile, rm, stat, writeFile } from 'node:fs/promises';
import { dirname } from 'node:path';
import { setTimeout } from 'node:timers/promises';

/** An older lock is abandoned even if its process id is in use, as it may be after a reboot. */
const buildMsMax = 180_000;
const pollMs = 200;

/**
 * Runs `work` once no other process holds the lock.
 * @param {string} path
 * @param {() => Promise<void>} work
 * @param {() => void} onWait Called once, if another process holds the lock.
 * @returns {Promise<void>}
 */
export async function withBuildLock(path, work, onWait) {
  await mkdir(dirname(path), { recursive: true });
  let hasWaited = false;
  while (!(await tryLock(path))) {
    if (await isAbandoned(path)) {
      await rm(path, { recursive: true, force: true });
      continue;
    }
    if (!hasWaited) onWait();
    hasWaited = true;
    await setTimeout(pollMs);
  }
  try {
    await work();
  } finally {
    await rm(path, { force: true });
  }
}

/** @param {string} path */
async function tryLock(path) {
  try {
    await writeFile(path, String(process.pid), { flag: 'wx' });
    return true;
  } catch (error) {
    if (codeOf(error) === 'EEXIST') return false;
    throw error;
  }
}

/** @param {string} path */
async function isAbandoned(path) {
  const status = await stat(path).catch(() => null);
  if (status === null) return false;
  if (Date.now() - status.mtimeMs > buildMsMax) return true;
  // The file is empty for a moment after its creation.
  const owner = Number(await readFile(path, 'utf8').catch(() => ''));
  return owner > 0 && !isRunning(owner);
}

/** @param {number} pid */
function isRunning(pid) {
  try {
    return process.kill(pid, 0);
  } catch (error) {
    return codeOf(error) !== 'ESRCH';
  }
}

/** @param {unknown} error */
const codeOf = (error) => /** @type {NodeJS.ErrnoException} */ (error).code;
