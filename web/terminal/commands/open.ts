// Defines `lull open`.
import { isHex64 } from '../../lib/ids.ts';
import { defaultSiteUrl } from '../../client/node/site.ts';
import { UsageError, type CommandDefinition } from './definition.ts';
import {
  checkPageLink,
  identityFlag,
  parseSiteFlags,
  urlFlag,
  type SiteFlagValues,
} from './site-flags.ts';

export interface OpenCommand extends SiteFlagValues {
  readonly kind: 'open';
  /** Undefined for the list of jobs. */
  readonly id: string | undefined;
  readonly print: boolean;
}

export const open: CommandDefinition<OpenCommand> = {
  name: 'open',
  usage: '[id or link]',
  summary: 'Control your jobs in a browser, which asks before it takes your identity',
  examples: ['lull open', 'lull open $JOB --print'],
  flags: {
    Output: { '--print': 'Print the secret link instead, for a browser on another machine.' },
    Site: { ...urlFlag, ...identityFlag },
  },
  parse(invocation) {
    const site = parseSiteFlags(invocation);
    const [job, extra] = invocation.words;
    checkPageLink(job ?? '', site);
    const id =
      job === undefined ? undefined : idOf(job, new URL(site.url ?? defaultSiteUrl).origin);
    if (extra !== undefined || (id !== undefined && !isHex64(id)))
      throw new UsageError("lull open takes one job's id (64 hex digits) or link, or nothing.");
    return { kind: 'open', id, ...site, print: invocation.flags.has('print') };
  },
};

/** A link never chooses the site, because that site's page gets the identity. */
function idOf(job: string, origin: string): string {
  if (!URL.canParse(job)) return job;
  const link = new URL(job);
  if (link.origin !== origin)
    throw new UsageError(
      `This link leads to ${link.origin}, but your site is ${origin}. If you trust it with your identity, name it with --url.`,
    );
  return link.pathname.replace(/^\/jobs\//, '');
}
