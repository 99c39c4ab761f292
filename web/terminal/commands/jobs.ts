// Defines the commands that list, inspect and control existing jobs.
import { jobOptions } from '../../client/api/job-spec.ts';
import { isHex64 } from '../../lib/ids.ts';
import {
  parseIntegerArgument,
  parseOptionFlags,
  UsageError,
  type CommandDefinition,
  type FlagHelp,
} from './definition.ts';
import { outputFlags, parseOutputFlags, type OutputOptions } from './output-flags.ts';
import { siteFlags, parseSiteFlags, type SiteFlagValues } from './site-flags.ts';

export interface JobCommand extends SiteFlagValues, OutputOptions {
  readonly kind: 'status' | 'results' | 'logs' | 'pause' | 'resume' | 'cancel' | 'retry' | 'extend';
  readonly id: string;
  /** Print only the result of the job's reduce step. */
  readonly reduced: boolean;
  /** Prints the results that exist, without waiting for the rest. */
  readonly partial: boolean;
  /** The items to retry; undefined for all that failed. */
  readonly items: readonly number[] | undefined;
  /** Retries the items whose results cannot be read instead. */
  readonly unreadable: boolean;
  /** The new expiry; undefined for the default. */
  readonly expiresAt?: Date;
}

export interface ListCommand extends SiteFlagValues {
  readonly kind: 'jobs';
  readonly json: boolean;
}

const defineJobCommand = (
  kind: JobCommand['kind'],
  summary: string,
  examples = [`lull ${kind} $JOB`],
  groups: Readonly<Record<string, FlagHelp>> = {},
): CommandDefinition<JobCommand> => ({
  name: kind,
  usage: kind === 'retry' ? '<id> [item ...]' : '<id>',
  summary,
  examples,
  flags: { ...groups, Site: siteFlags },
  parse(invocation) {
    const { words, flags } = invocation;
    const [id = '', ...items] = words;
    if (!isHex64(id) || (items.length > 0 && kind !== 'retry'))
      throw new UsageError(`lull ${kind} needs exactly one job id (64 hex digits).`);
    if (items.length > 0 && flags.has('unreadable'))
      throw new UsageError('--unreadable cannot be used with a list of items.');
    return {
      kind,
      id,
      ...parseSiteFlags(invocation),
      ...parseOutputFlags(flags, 'json'),
      ...parseOptionFlags({ expiresAt: jobOptions.expiresAt }, flags),
      reduced: flags.has('reduced'),
      partial: flags.has('partial'),
      unreadable: flags.has('unreadable'),
      items:
        items.length === 0
          ? undefined
          : items.map((item) => parseIntegerArgument('An item index', item, 0)),
    };
  },
});

const list: CommandDefinition<ListCommand> = {
  name: 'jobs',
  usage: '',
  summary: 'List your jobs, newest first',
  examples: ['lull jobs', 'lull jobs --json | jq -r .id'],
  flags: {
    Output: { '--json': 'Print one line of JSON per job, as lull status does.' },
    Site: siteFlags,
  },
  parse(invocation) {
    const [word] = invocation.words;
    if (word !== undefined)
      throw new UsageError(`Unexpected argument "${word}": for one job, use lull status.`);
    return { kind: 'jobs', ...parseSiteFlags(invocation), json: invocation.flags.has('json') };
  },
};

export const jobCommands = [
  list,
  defineJobCommand('status', "Print a job's state, progress and expiry as one line of JSON"),
  defineJobCommand(
    'results',
    "Print a job's results in input order, as they arrive",
    ['lull results $JOB --csv > results.csv', 'lull results $JOB --partial'],
    {
      Output: {
        ...outputFlags,
        '--partial': 'Print the results that exist now, without waiting for the rest.',
        '--reduced': "Print only the result of the job's reduce step.",
      },
    },
  ),
  defineJobCommand('logs', "Print the warnings and logs of a job's finished items"),
  defineJobCommand('pause', 'Pause a job'),
  defineJobCommand('resume', 'Resume a paused job'),
  defineJobCommand('cancel', 'Stop a job for good, and keep its finished results'),
  defineJobCommand('extend', 'Keep a job and its results for longer', ['lull extend $JOB'], {
    Job: {
      '--expires <date>':
        'The date until which it is kept, at most 90 days ahead. Default: in 14 days.',
    },
  }),
  defineJobCommand(
    'retry',
    "Retry a job's failed items, or the listed ones",
    ['lull retry $JOB', 'lull retry $JOB 0 17'],
    {
      Items: {
        '--unreadable':
          'Retry the finished items whose results no online peer has, instead of the failed ones.',
      },
    },
  ),
];
