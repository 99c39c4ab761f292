// Defines `lull usage`.
import { isHex64 } from '../../lib/ids.ts';
import type { UsageOptions } from '../../client/api/usage-types.ts';
import { UsageError, type CommandDefinition } from './definition.ts';
import { parseOutputFormat } from './output-flags.ts';
import { siteFlags, parseSiteFlags, type SiteFlagValues } from './site-flags.ts';

export interface UsageCommand extends SiteFlagValues {
  readonly kind: 'usage';
  readonly options: UsageOptions;
  readonly form: 'table' | 'csv' | 'json';
}

export const usage: CommandDefinition<UsageCommand> = {
  name: 'usage',
  usage: '[id]',
  summary: 'Show the resource usage of your jobs and calls, or of one job or app',
  examples: ['lull usage --by month', 'lull usage $JOB --csv'],
  flags: {
    Statement: {
      '--by <rows>': 'Group by job, donor, team or month. Default: job, or donor with an id.',
      '--month <month>': 'Show only this month, such as 2026-03.',
      '--team <link>': 'Include this team with --by team. Repeatable.',
      '--files': 'With a job id, also show reads and writes per file.',
      '--csv': 'Print exact figures as CSV.',
      '--json': 'Print exact figures as JSON.',
    },
    Site: siteFlags,
  },
  parse(invocation) {
    const { words, flags } = invocation;
    const [of, more] = words;
    if (more !== undefined || (of !== undefined && !isHex64(of)))
      throw new UsageError('lull usage takes at most one job or app id (64 hex digits).');
    const form = parseOutputFormat(flags, 'stdout');
    const options = {
      of,
      by: flags.last('by') as UsageOptions['by'],
      month: flags.last('month'),
      teams: flags.has('team') ? flags.all('team') : undefined,
      files: flags.has('files') || undefined,
    };
    return {
      kind: 'usage',
      ...parseSiteFlags(invocation),
      options,
      form: form === 'csv' || form === 'json' ? form : 'table',
    };
  },
};
