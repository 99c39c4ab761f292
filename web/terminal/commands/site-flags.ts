// The flags of every command that uses a site.
import { defaultIdentityFile } from '../../client/node/identity-file.ts';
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
  // An invite link names the private network in its fragment.
  return url.origin + (url.hash === '' ? '' : `/${url.hash}`);
}

export function parseSiteFlags({ flags, env }: Invocation): SiteFlagValues {
  const url = flags.last('url') ?? (env['LULL_URL'] || undefined);
  return {
    url: url === undefined ? undefined : siteUrlOf(url),
    identityFile: flags.last('identity') ?? defaultIdentityFile(env),
    quiet: flags.has('quiet'),
  };
}
