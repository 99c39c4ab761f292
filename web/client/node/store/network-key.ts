// The key of the private network of `lull share` or `lull start --private`. It is kept beside the
// database, so that the link outlives damage to that.
import { randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { webDigest } from '../../../adapters/profile/web-crypto.ts';
import { bytesOfHex } from '../../../lib/bytes/bytes.ts';
import {
  createRotatableKey,
  isRotatable,
  keyFingerprintOf,
  rotateKey,
  type KeyFingerprint,
} from '../../../lib/identity/rotatable-key.ts';
import { badInput } from '../../sdk/errors.ts';
import { databaseFile, networkKeyFile, privateFolder } from './store-folder.ts';
import { ensureStopped } from './store-process.ts';

/** Creates the network, unless the site's `folder` has its key or its data. @throws LullError */
export function openNetworkKey(folder: string): Promise<string> {
  const file = networkKeyFile(folder);
  return existsSync(databaseFile(privateFolder(folder)))
    ? file.read()
    : file.readOrCreate(createRotatableKey(randomBytes));
}

export const fingerprintOf = (key: string): Promise<KeyFingerprint> =>
  keyFingerprintOf(webDigest.sha256, bytesOfHex(key));

/** @throws LullError if the site is running, since it would go on serving the old link */
export async function rotateNetworkKey(folder: string): Promise<void> {
  const file = networkKeyFile(folder);
  const key = existsSync(file.path) ? bytesOfHex(await file.read()) : undefined;
  if (key === undefined || !isRotatable(key))
    throw badInput(`${folder} has no network that "lull share" or "lull start --private" created.`);
  await ensureStopped(folder);
  await file.replace(rotateKey(key, randomBytes));
}
