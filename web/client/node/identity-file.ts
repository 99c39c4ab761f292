// Reads or creates the user's identity: a secret in a file that only its owner can read.
import { existsSync } from 'node:fs';
import { join } from 'node:path';
import { signerOfSeed } from '../../adapters/profile/web-crypto.ts';
import { readIdentityFile } from '../../data/text/identity/identity-file.ts';
import { bytesOfHex, hexOf } from '../../lib/bytes/bytes.ts';
import { badInput } from '../sdk/errors.ts';
import { configFolder, type Environment } from './folders.ts';
import { SecretFile } from './secret-file.ts';

export const defaultIdentityFile = (env: Environment): string =>
  env['LULL_IDENTITY'] || join(configFolder(env), 'identity');

/**
 * Creates the file if it is missing.
 * @throws LullError 'bad-input' if it cannot be created, or has invalid content
 */
export const readOrCreateIdentity = (file: string): Promise<string> =>
  new SecretFile(file, 'identity', (text) => {
    const read = readIdentityFile(text);
    if (read.ok) return hexOf(read.seed);
    throw badInput(
      `${file} is not a valid identity file: it must contain 64 hex digits, or come from the Settings page. ${read.message}`,
    );
  }).readOrCreate();

/** The public id, or undefined if the file is missing. @throws LullError 'bad-input' */
export async function identityIdIn(file: string): Promise<string | undefined> {
  if (!existsSync(file)) return undefined;
  return (await signerOfSeed(bytesOfHex(await readOrCreateIdentity(file)))).identity;
}
