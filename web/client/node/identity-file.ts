// Reads or creates the user's identity: a secret in a file that only its owner can read.
import { join } from 'node:path';
import { configFolder, type Environment } from './folders.ts';
import { SecretFile } from './secret-file.ts';

export const defaultIdentityFile = (env: Environment): string =>
  env['LULL_IDENTITY'] || join(configFolder(env), 'identity');

/**
 * Creates the file if it is missing.
 * @throws LullError 'bad-input' if it cannot be created, or has invalid content
 */
export const readOrCreateIdentity = (file: string): Promise<string> =>
  new SecretFile(file, 'identity').readOrCreate();
