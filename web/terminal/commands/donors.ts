// Defines `lull donors`.
import { donorLimits } from '../../client/api/donor-limits.ts';
import { defaultSiteUrl } from '../../client/node/site.ts';
import type { Limits } from '../../client/api/types.ts';
import {
  flagHelpOf,
  parseIntegerArgument,
  parseOptionFlags,
  UsageError,
  type CommandDefinition,
} from './definition.ts';
import { parseSiteFlags, urlFlag } from './site-flags.ts';

export interface DonorsCommand {
  readonly kind: 'donors';
  readonly url: string;
  readonly count: number;
  readonly directory: string | undefined;
  /** Per donor. */
  readonly limits: Partial<Limits>;
}

/** Each donor is a browser process. */
const donorsMax = 64;

export const donors: CommandDefinition<DonorsCommand> = {
  name: 'donors',
  usage: '[count]',
  summary: 'Run donors on this machine in headless browsers',
  details:
    'Runs until Ctrl-C, and waits for the site if it is down. The default count is 3. Each donor has its own identity and limits, and one core by default.',
  examples: [
    'lull donors 1 --cores 8 --memory 4096',
    'lull donors 1 --url https://lull.example --share-of-time 50',
  ],
  flags: {
    'Limits per donor': flagHelpOf(donorLimits),
    Site: urlFlag,
    Data: {
      '--directory <folder>':
        'Where donors store their identities and data between runs. Default: lull/donors in the data folder.',
    },
  },
  parse(invocation) {
    const [count = '3', more] = invocation.words;
    if (more !== undefined)
      throw new UsageError(`Unexpected argument "${more}": lull donors takes only a count.`);
    return {
      kind: 'donors',
      url: parseSiteFlags(invocation).url ?? defaultSiteUrl,
      count: parseIntegerArgument('The number of donors', count, 1, donorsMax),
      directory: invocation.flags.last('directory') || undefined,
      limits: parseOptionFlags(donorLimits, invocation.flags),
    };
  },
};
