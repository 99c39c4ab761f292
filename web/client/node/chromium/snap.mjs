// Ubuntu's Chromium is a snap. It has a private /tmp, and no access to the hidden folders of the
// home folder.
import { readFileSync, realpathSync, statSync } from 'node:fs';
import { basename, join, relative } from 'node:path';

const wrapperBytesMax = 16_384;

/**
 * Also true for a script that starts the snap, as Ubuntu's /usr/bin/chromium-browser does.
 * @param {string | undefined} executable
 */
export function isSnap(executable) {
  if (executable === undefined) return false;
  try {
    return (
      basename(realpathSync(executable)) === 'snap' ||
      (statSync(executable).size <= wrapperBytesMax &&
        /\/snap\/bin\/|\bsnap run\b/.test(readFileSync(executable, 'latin1')))
    );
  } catch {
    return false;
  }
}

/** @param {string} home */
export const snapDataFolder = (home) => join(home, 'snap', 'chromium', 'common', 'lull');

/** @param {string} folder @param {string} home */
export const snapCanWrite = (folder, home) => !relative(home, folder).startsWith('.');
