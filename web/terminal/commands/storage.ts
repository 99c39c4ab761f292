// Defines the commands that show and free the user's storage.
import { isHex64 } from '../../lib/ids.ts';
import { UsageError, type CommandDefinition } from './definition.ts';
import { siteFlags, parseSiteFlags, type SiteFlagValues } from './site-flags.ts';

export interface StorageCommand extends SiteFlagValues {
  readonly kind: 'storage';
  readonly json: boolean;
}

export interface DeleteCommand extends SiteFlagValues {
  readonly kind: 'delete';
  /** Of jobs and files. */
  readonly ids: readonly string[];
  readonly finished: boolean;
}

const storage: CommandDefinition<StorageCommand> = {
  name: 'storage',
  usage: '',
  summary: 'List what your jobs and files occupy, largest first',
  examples: ['lull storage'],
  flags: { Output: { '--json': 'Print one line of JSON per job or file.' }, Site: siteFlags },
  parse(invocation) {
    const [word] = invocation.words;
    if (word !== undefined) throw new UsageError(`Unexpected argument "${word}".`);
    return { kind: 'storage', ...parseSiteFlags(invocation), json: invocation.flags.has('json') };
  },
};

const remove: CommandDefinition<DeleteCommand> = {
  name: 'delete',
  usage: '[id ...]',
  summary: 'Delete jobs with their results, or stored files',
  examples: ['lull delete $JOB', 'lull delete --finished'],
  flags: {
    Jobs: { '--finished': 'Delete all your jobs that have ended, even with unread results.' },
    Site: siteFlags,
  },
  parse(invocation) {
    const { words: ids, flags } = invocation;
    const finished = flags.has('finished');
    // With ids, --finished could be mistaken for a filter.
    if (!ids.every(isHex64) || (finished ? ids.length > 0 : ids.length === 0))
      throw new UsageError(
        'lull delete needs either ids of jobs or files (64 hex digits), or --finished.',
      );
    return { kind: 'delete', ids, finished, ...parseSiteFlags(invocation) };
  },
};

export const storageCommands = [storage, remove];
