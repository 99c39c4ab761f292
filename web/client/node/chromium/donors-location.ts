// Chooses where `lull donors` stores a network's profiles, which depends on the browser.
import { existsSync } from 'node:fs';
import { basename, join } from 'node:path';
import { snapCanWrite, snapDataFolder } from './snap.mjs';

const hasProfiles = (parent: string): boolean => existsSync(join(parent, '1', 'Default'));

/**
 * Existing profiles stay where they are, also when another browser replaces the snap.
 * @param preferred the default folder, or the one that the user has chosen
 */
export function donorsLocation(
  preferred: string,
  {
    isChosen,
    isSnap,
    home,
  }: { readonly isChosen: boolean; readonly isSnap: boolean; readonly home: string },
): { readonly parent: string; readonly warning?: string } {
  const inSnap = join(snapDataFolder(home), 'donors', basename(preferred));
  const isDenied = isSnap && !snapCanWrite(preferred, home);
  const warning = `Chromium is a snap, which may have no access to ${preferred}. To use the profiles there, set CHROMIUM to another browser, or move that folder to ${inSnap}${isChosen ? ' and omit --directory' : ''}.`;
  if (isChosen || hasProfiles(preferred))
    return { parent: preferred, ...(isDenied && { warning }) };
  return { parent: isDenied || hasProfiles(inSnap) ? inSnap : preferred };
}
