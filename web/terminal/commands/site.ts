// Defines `lull start` and `lull operator`.
import { settingNames } from '../../../signaling/setting-names.ts';
import {
  networkTitleCharsMax,
  purposeCharsMax,
  senderCharsMax,
  type Cause,
} from '../../lib/identity/invite-link.ts';
import { UsageError, type CommandDefinition, type Flags } from './definition.ts';
import { notifySettingsOf } from './notify-flags.ts';
import { storeFlags, storeSettingsOf, type StoreSettings } from './store.ts';

export interface ServeCommand {
  readonly kind: 'start';
  readonly port: string | undefined;
  readonly lan: boolean;
  /** The origin at which visitors reach the site. Implies `store`. */
  readonly publicUrl: string | undefined;
  readonly store: StoreSettings | undefined;
  /** Whether the site serves only the network of its invite link. Implies `store`. */
  readonly isPrivate: boolean;
  readonly invitation: Invitation;
}

/** The texts in the invite link. */
export type Invitation = Cause & { readonly name: string };

export const invitationFlags = {
  '--from <name>': `Who asks, in at most ${senderCharsMax} characters.`,
  '--purpose <text>': `What for, in at most ${purposeCharsMax} characters.`,
  '--name <name>': `The network's name, in at most ${networkTitleCharsMax} characters.`,
};

/** @throws UsageError */
export const invitationOf = (flags: Flags): Invitation => ({
  from: textOf(flags, 'from', senderCharsMax),
  purpose: textOf(flags, 'purpose', purposeCharsMax),
  name: textOf(flags, 'name', networkTitleCharsMax),
});

export const start: CommandDefinition<ServeCommand> = {
  name: 'start',
  usage: '',
  summary: 'Serve a site, by default at http://localhost:8787',
  details: `Other settings are environment variables: ${settingNames.join(', ')}.`,
  examples: [
    'lull start --port 8080',
    'lull start --lan',
    'lull start --store --quota 50000',
    'lull start --public https://lull.example --private',
    'lull start --lan --private --from Ada --purpose Malaria',
  ],
  flags: {
    Site: {
      '--port <n>': 'Port to listen on. Default: PORT, or 8787.',
      '--lan':
        'Serve the local network over HTTPS with a self-signed certificate, and print the address as a QR code.',
      '--public <url>':
        'Serve the internet at this https address, behind a proxy or tunnel, or with TLS_CERT. Implies --store, and keeps all data in --directory.',
    },
    Store: {
      '--store':
        "Also store the public network's jobs, files and results on disk, as lull store does. --notify and LULL_NOTIFY imply this.",
      '--private':
        'Serve only a private network, store it on disk, and print its invite link, which is the same at every start. This server then knows its key.',
      '--invite': 'The same as --private.',
      ...storeFlags,
    },
    Invitation: invitationFlags,
  },
  parse(invocation) {
    const { words, flags, ignore } = invocation;
    if (words.length > 0)
      throw new UsageError(`Unexpected argument "${words[0]}": lull start takes only options.`);
    const [lan, address] = [flags.has('lan'), flags.last('public')];
    if (lan && address !== undefined) throw new UsageError('Use either --lan or --public.');
    const publicUrl = address === undefined ? undefined : parsePublicUrl(address);
    const isPrivate = flags.has('private') || flags.has('invite');
    if (isPrivate) ignore(['store'], 'on a private site, which has no public network');
    else ignore(['from', 'purpose', 'name'], 'without --private');
    const notify = notifySettingsOf(invocation);
    const hasStore =
      isPrivate || flags.has('store') || publicUrl !== undefined || notify !== undefined;
    if (!hasStore) ignore(['directory', 'quota'], 'without --store');
    const store = hasStore ? { ...storeSettingsOf(flags), notify } : undefined;
    const [port, invitation] = [flags.last('port'), invitationOf(flags)];
    return { kind: 'start', port, lan, publicUrl, store, isPrivate, invitation };
  },
};

/** @throws UsageError */
function textOf(flags: Flags, name: string, charsMax: number): string {
  const text = flags.last(name) ?? '';
  if (Array.from(text).length > charsMax)
    throw new UsageError(`--${name} may have at most ${charsMax} characters.`);
  return text;
}

/** @throws UsageError */
export function parsePublicUrl(text: string): string {
  const url = URL.canParse(text) ? new URL(text) : undefined;
  if (url?.protocol !== 'https:')
    throw new UsageError(
      `--public must be an https address such as https://lull.example, not "${text}".`,
    );
  if (url.href !== `${url.origin}/`)
    throw new UsageError(
      `Lull needs a host name of its own, so --public must end after ${url.origin}.`,
    );
  return url.origin;
}

/** Only provides help: lull.mjs passes this command to the server. */
export const operator: CommandDefinition<never> = {
  name: 'operator',
  usage: '[command]',
  summary: "Manage a site's deny list and reports",
  details:
    'Without [command], lists the operator commands. OPERATOR_DIRECTORY sets the folder with the keys and lists.',
  examples: ['lull operator'],
  flags: {},
  parse() {
    throw new UsageError('"operator" must be the first argument.');
  },
};
