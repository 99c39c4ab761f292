// Whose jobs those of this user's programs are: a secret in a file that only its owner may read.
import { randomBytes } from 'node:crypto';
import { link, mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { badInput } from '../sdk/errors.ts';
import { configFolder, type Environment } from './folders.ts';

export const secretForm = /^[0-9a-f]{64}$/;

export const defaultIdentityFile = (env: Environment): string => env['LULL_IDENTITY'] || join(configFolder(env), 'identity');

/** The secret in the file, which is made where it is not there. @throws LullError 'bad-input' where the file holds something else */
export async function identityOf(file: string): Promise<string> {
  try {
    await mkdir(dirname(file), { recursive: true });
    // Two terminals that start together agree: the second finds the first one's, and finds it whole.
    const fresh = `${file}.${randomBytes(8).toString('hex')}`;
    await writeFile(fresh, `${randomBytes(32).toString('hex')}\n`, { flag: 'wx', mode: 0o600 });
    try {
      await link(fresh, file);
    } finally {
      await rm(fresh, { force: true });
    }
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'EEXIST')
      throw badInput(`No identity could be kept in ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
  const secret = (await readFile(file, 'utf8')).trim();
  if (!secretForm.test(secret)) throw badInput(`${file} holds no identity: that is 64 hex digits.`);
  return secret;
}
