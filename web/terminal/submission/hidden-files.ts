// Shared folders include their hidden files, which released programs may read, but never silently.
// web/python/lull/_hidden_files.py has the same rule.
import { stderrReporter, type CommandContext } from '../command-context.ts';
import { UsageError } from '../commands/definition.ts';

const credentialPattern =
  /(^|\/)\.(aws|azure|config|docker|env(\.[^/]*)?|envrc|git|git-credentials|gnupg|kube|netrc|npmrc|pgpass|pypirc|renviron|s3cfg|ssh)(\/|$)/i;
const namesShownMax = 20;

export type SharingContext = Pick<CommandContext, 'env' | 'stderr' | 'confirm'>;

/**
 * Returns those of a folder's files that may be sent. `paths` are relative to it, with slashes.
 * @throws UsageError
 */
export async function screenHiddenFiles(
  folder: string,
  paths: readonly string[],
  context: SharingContext,
): Promise<readonly string[]> {
  const setting = context.env['LULL_HIDDEN_FILES'] ?? '';
  if (!['', 'send', 'skip'].includes(setting))
    throw new UsageError(`LULL_HIDDEN_FILES must be "send" or "skip", not "${setting}".`);
  if (setting === 'skip') return paths.filter((path) => !isHidden(path));
  const credentials = paths.filter(isCredential);
  const question = `${folder} has files that often hold credentials: ${listOf(credentials)}. Send them to donors?`;
  const isDeclined =
    setting === '' && credentials.length > 0 && (await context.confirm?.(question)) === false;
  const sent = isDeclined ? paths.filter((path) => !isCredential(path)) : paths;
  // Credentials come first, because a long list is cut short.
  const hidden = listOf([...sent.filter(isCredential), ...sent.filter(isHidden)]);
  if (hidden !== '')
    stderrReporter(context)(
      `warning: donors can read the hidden files in ${folder}: ${hidden}. To leave them out, set LULL_HIDDEN_FILES=skip.`,
    );
  return sent;
}

const isHidden = (path: string) => `/${path}`.includes('/.');
const isCredential = (path: string) => credentialPattern.test(path);

/** A hidden folder stands for all that it holds. */
function listOf(paths: readonly string[]): string {
  const names = [...new Set(paths.map((path) => path.replace(/((?:^|\/)\.[^/]*\/).*/, '$1')))];
  const more = names.length - namesShownMax;
  return names.slice(0, namesShownMax).join(', ') + (more > 0 ? ` and ${more} more` : '');
}
