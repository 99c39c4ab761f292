// The flags of every command that uses a site.
import { defaultIdentityFile } from '../../client/node/identity-file.ts';
import { parseSiteUrl } from '../../client/node/site.ts';
import { damagedLinkMessage, markedLink, parseLink } from '../../lib/identity/private-link.ts';
import { UsageError, type Invocation } from './definition.ts';

export interface SiteFlagValues {
  /** Undefined if the user did not specify a site. */
  readonly url: string | undefined;
  readonly identityFile: string;
  readonly quiet: boolean;
}

export const urlFlag = {
  '--url <site>':
    'Site URL, or the invite link of a private network. Default: LULL_URL, or else the running lull share, or else http://localhost:8787.',
};
export const identityFlag = {
  '--identity <file>':
    'Identity key file; created if missing. Default: LULL_IDENTITY, or lull/identity in the settings folder.',
};
export const siteFlags = {
  ...urlFlag,
  ...identityFlag,
  '--quiet': "Do not print progress, or the job's id and link, on standard error.",
};
export const localFlag = {
  '--local': "Also compute on this machine's cores. They run only your own jobs.",
};

/** @throws UsageError */
export function siteUrlOf(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:')
    throw new UsageError(
      `"${text}" is not a valid site URL. It must start with http:// or https://.`,
    );
  const invite = parseLink(url.href);
  if (invite === 'damaged') throw new UsageError(damagedLinkMessage);
  return invite === undefined ? url.origin : `${url.origin}/${url.hash}`;
}

/** Refuses a link to a page of a private network, unless it or the site's URL has the key. */
export function checkPageLink(link: string, { url = '' }: SiteFlagValues): void {
  const own = parseLink(url);
  if (parseLink(link, typeof own === 'object' ? [own] : []) === 'damaged')
    throw new UsageError(`${damagedLinkMessage} Pass the invite link as --url, or in LULL_URL.`);
}

/** The link to a page of the site. It has no network key, because output often ends up in a log. */
export const pageLinkOf = (page: string, { url }: SiteFlagValues): string =>
  markedLink(page, url && parseSiteUrl(url).networkKey);

export function parseSiteFlags({ flags, env }: Invocation): SiteFlagValues {
  const url = flags.last('url') ?? (env['LULL_URL'] || undefined);
  return {
    url: url === undefined ? undefined : siteUrlOf(url),
    identityFile: flags.last('identity') ?? defaultIdentityFile(env),
    quiet: flags.has('quiet'),
  };
}
