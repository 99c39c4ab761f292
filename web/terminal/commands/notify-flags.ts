// The flags with which a store's operator asks to hear of jobs.
import type { NotifySettings } from '../../client/node/notify/start-notifier.ts';
import { isHex64 } from '../../lib/ids.ts';
import { UsageError, type Invocation } from './definition.ts';

export const notifyFlags = {
  '--notify <url>':
    'Post to this ntfy topic or Slack webhook when a job ends, fails or stalls. Default: LULL_NOTIFY, which other users of this machine cannot see.',
  '--notify-for <key>':
    "Report only the jobs of this public key, from its owner's Settings page. Can be repeated. Required where anyone can submit jobs.",
};

/** @throws UsageError */
export function notifySettingsOf({ flags, env, ignore }: Invocation): NotifySettings | undefined {
  const url = flags.last('notify') ?? (env['LULL_NOTIFY'] || undefined);
  if (url === undefined) {
    ignore(['notify-for'], 'without --notify');
    return undefined;
  }
  if (!/^https?:\/\//i.test(url) || !URL.canParse(url))
    throw new UsageError(
      `${flags.has('notify') ? '--notify' : 'LULL_NOTIFY'} must be an address that starts with https:// or http://.`,
    );
  const owners = flags.all('notify-for');
  if (!owners.every(isHex64))
    throw new UsageError(
      '--notify-for must be a public key of 64 hex digits, as on the Settings page.',
    );
  return { url, owners };
}
