// Warns and asks before the hidden files of a shared folder are sent.
import { isHiddenPath } from '../../kernel/lib/jobs/validate-shared-path.ts';
import { badInput } from '../sdk/errors.ts';
import type { Environment } from './folders.ts';

const credentialPattern =
  /(^|\/)\.(aws|azure|config|docker|env(\.[^/]*)?|envrc|git|git-credentials|gnupg|kube|netrc|npmrc|pgpass|pypirc|renviron|s3cfg|ssh)(\/|$)/i;
const namesShownMax = 20;

export interface SharingContext {
  readonly env: Environment;
  /** Applies without LULL_HIDDEN_FILES. 'send' is for clients whose programs may rely on it. */
  readonly hiddenDefault: 'send' | 'skip';
  readonly warn: (message: string) => void;
  /** Undefined if nobody can be asked. */
  confirm?(question: string): Promise<boolean | undefined>;
}

/** @throws LullError 'bad-input' */
export function skipsHiddenFiles({ env, hiddenDefault }: SharingContext): boolean {
  const setting = env['LULL_HIDDEN_FILES'] || hiddenDefault;
  if (setting !== 'send' && setting !== 'skip')
    throw badInput(`LULL_HIDDEN_FILES must be "send" or "skip", not "${setting}".`);
  return setting === 'skip';
}

/** Returns those of a folder's files that may be sent. `paths` are relative to it, with slashes. */
export async function screenHiddenFiles(
  folder: string,
  paths: readonly string[],
  context: SharingContext,
): Promise<readonly string[]> {
  const credentials = paths.filter(isCredential);
  const question = `${folder} has files that often hold credentials: ${listOf(credentials)}. Send them to donors?`;
  const isDeclined =
    !context.env['LULL_HIDDEN_FILES'] &&
    credentials.length > 0 &&
    (await context.confirm?.(question)) === false;
  const sent = isDeclined ? paths.filter((path) => !isCredential(path)) : paths;
  // Credentials come first, because a long list is cut short.
  const hidden = listOf([...sent.filter(isCredential), ...sent.filter(isHiddenPath)]);
  if (hidden !== '')
    context.warn(
      `donors can read the hidden files in ${folder}: ${hidden}. To leave them out, set LULL_HIDDEN_FILES=skip.`,
    );
  return sent;
}

const isCredential = (path: string) => credentialPattern.test(path);

/** A hidden folder stands for all that it holds. */
export function listOf(paths: readonly string[]): string {
  const names = [...new Set(paths.map((path) => path.replace(/((?:^|\/)\.[^/]*\/).*/, '$1')))];
  const more = names.length - namesShownMax;
  return names.slice(0, namesShownMax).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
