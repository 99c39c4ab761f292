// Finds the operator's key and lists for a site's folder. OPERATOR_DIRECTORY is usually set only
// for the service, so the site records it for `lull backup`.
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { publicKeyFile, readFileIfExists } from '../../../../signaling/operator/operator-files.ts';
import { writeFileAtomically } from '../../../../signaling/owned-files.ts';

const recordIn = (folder: string) => join(folder, 'operator.path');
const hasKey = (folder: string) => existsSync(join(folder, publicKeyFile));

/** Where a backup has the files of a separate OPERATOR_DIRECTORY. */
export const operatorSubfolder = (folder: string): string => join(folder, 'operator');

/** The default OPERATOR_DIRECTORY of a site with this folder. */
export const operatorFolderIn = (folder: string): string | undefined =>
  [operatorSubfolder(folder), folder].find(hasKey);

/**
 * Records the operator's folder in the site's. Never rejects, because the store already reports a
 * full or read-only disk.
 */
export async function recordOperatorFolder(folder: string, operator = ''): Promise<void> {
  const text = operator && resolve(operator);
  if (text !== (await recordedIn(folder).catch(() => undefined)))
    await writeFileAtomically(recordIn(folder), text).catch(() => undefined);
}

const recordedIn = async (folder: string) => (await readFileIfExists(recordIn(folder))) ?? '';

/**
 * Returns the operator's folder that the site last used, or else `requested`, or else the default.
 * @throws Error if the site has an operator whose files cannot be read
 */
export async function findOperatorFolder(
  folder: string,
  requested = '',
): Promise<string | undefined> {
  const recorded = await recordedIn(folder);
  for (const candidate of [recorded, requested].filter((each) => each !== ''))
    if ((await readFileIfExists(join(candidate, publicKeyFile))) !== undefined)
      return resolve(candidate);
  const own = operatorFolderIn(folder);
  if (own !== undefined || recorded === '') return own;
  throw new Error(
    `The site's ${publicKeyFile} is no longer in ${recorded}. Set OPERATOR_DIRECTORY to its folder.`,
  );
}
