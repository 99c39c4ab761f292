// Defines `lull store`, and the flags that it shares with `lull start --store`.
import type { NotifySettings } from '../../client/node/notify/start-notifier.ts';
import { defaultSiteUrl } from '../../client/node/site.ts';
import {
  parseIntegerArgument,
  UsageError,
  type CommandDefinition,
  type Flags,
} from './definition.ts';
import { notifyFlags, notifySettingsOf } from './notify-flags.ts';
import { parseSiteFlags, urlFlag } from './site-flags.ts';

export interface StoreSettings {
  /** Undefined for the default, which depends on the site and the network. */
  readonly directory: string | undefined;
  readonly quotaMiB: number;
  readonly notify?: NotifySettings | undefined;
}

export interface StoreCommand extends StoreSettings {
  readonly kind: 'store';
  readonly url: string;
}

const quotaMiBDefault = 10_240;

export const storeFlags = {
  '--directory <folder>':
    'Where the data is stored; created if missing. Default: a folder under lull/stores in the data folder.',
  '--quota <MiB>': `Maximum disk space for files, inputs and results. Default: ${quotaMiBDefault}.`,
  ...notifyFlags,
};

/** @throws UsageError */
export function storeSettingsOf(flags: Flags): StoreSettings {
  const directory = flags.last('directory');
  if (directory === '') throw new UsageError('--directory must name a folder.');
  return {
    directory,
    quotaMiB: parseIntegerArgument('--quota', flags.last('quota') ?? String(quotaMiBDefault), 1),
  };
}

export const store: CommandDefinition<StoreCommand> = {
  name: 'store',
  usage: '',
  summary: "Store a network's jobs, files and results on disk",
  details:
    'Runs until Ctrl-C. A store keeps the data available while no tab is open. It computes nothing, and waits for the site if the site is down.',
  examples: [
    'lull store',
    'lull store --url https://lull.example --directory /srv/lull --quota 50000',
  ],
  flags: { Store: storeFlags, Site: urlFlag },
  parse(invocation) {
    const [word] = invocation.words;
    if (word !== undefined)
      throw new UsageError(`Unexpected argument "${word}": lull store takes only options.`);
    return {
      kind: 'store',
      url: parseSiteFlags(invocation).url ?? defaultSiteUrl,
      ...storeSettingsOf(invocation.flags),
      notify: notifySettingsOf(invocation),
    };
  },
};
