// Defines `lull doctor`.
import { defaultSiteUrl } from '../../client/node/site.ts';
import { UsageError, type CommandDefinition } from './definition.ts';
import { parseSiteFlags, siteUrlOf, urlFlag } from './site-flags.ts';

export interface DoctorCommand {
  readonly kind: 'doctor';
  readonly url: string;
  readonly json: boolean;
}

export const doctor: CommandDefinition<DoctorCommand> = {
  name: 'doctor',
  usage: '[site]',
  summary: 'Check a site from this machine, and name the remedy for each problem',
  details:
    'Checks https, versions, WebSockets, forwarded addresses, STUN, the relay, the local runtime and WebRTC, store nodes and donors. [site] is the same as --url. Exits with code 1 if a check fails, and 3 if the site is unreachable; warnings do not count.',
  examples: ['lull doctor https://lull.example', 'lull doctor --json'],
  flags: { Output: { '--json': 'Print one line of JSON per check.' }, Site: urlFlag },
  parse(invocation) {
    const [site, extra] = invocation.words;
    if (extra !== undefined || (site !== undefined && invocation.flags.has('url')))
      throw new UsageError('lull doctor checks one site at a time.');
    return {
      kind: 'doctor',
      url:
        site === undefined ? (parseSiteFlags(invocation).url ?? defaultSiteUrl) : siteUrlOf(site),
      json: invocation.flags.has('json'),
    };
  },
};
