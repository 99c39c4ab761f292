// Reads or creates the user's identity: a secret in a file that only its owner can read.
import { randomBytes } from 'node:crypto';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { badInput, messageOf } from '../sdk/errors.ts';
import { configFolder, type Environment } from './folders.ts';
import { isHex64 } from '../../kernel/lib/ids.ts';

export const defaultIdentityFile = (env: Environment): string =>
  env['LULL_IDENTITY'] || join(configFolder(env), 'identity');

/**
 * Creates the file if it is missing.
 * @throws LullError 'bad-input' if it cannot be created, or has invalid content
 */
export async function readOrCreateIdentity(file: string): Promise<string> {
  try {
    await mkdir(dirname(file), { recursive: true });
    // link() is atomic and never overwrites, so processes that start together all read the same
    // complete secret.
    const temporary = `${file}.${randomBytes(8).toString('hex')}`;
    await writeFile(temporary, `${randomBytes(32).toString('hex')}\n`, { flag: 'wx', mode: 0o600 });
    try {
      await link(temporary, file);
    } finally {
      await rm(temporary, { force: true });
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
      throw badInput(`Cannot create the identity file ${file}: ${messageOf(error)}`);
  }
  const secret = (await readFile(file, 'utf8')).trim();
  if (!isHex64(secret))
    throw badInput(`${file} is not a valid identity file: it must contain 64 hex digits.`);
  return secret;
}
