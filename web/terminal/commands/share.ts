// Defines `lull share`.
import { parseIntegerArgument, UsageError, type CommandDefinition } from './definition.ts';
import { notifySettingsOf } from './notify-flags.ts';
import { invitationFlags, invitationOf, parsePublicUrl, type Invitation } from './site.ts';
import { storeFlags, storeSettingsOf, type StoreSettings } from './store.ts';

export interface ShareCommand extends StoreSettings {
  readonly kind: 'share';
  readonly port: number;
  readonly lan: boolean;
  /**
   * The tunnel program's name or command, as words. If undefined, any installed program is used.
   */
  readonly tunnel: readonly string[] | undefined;
  /** The tunnel's origin, if its command does not print it. */
  readonly publicUrl: string | undefined;
  readonly invitation: Invitation;
}

/**
 * The default port differs from that of `lull start`, so that a program which names that site never
 * reaches this one.
 */
const portDefault = 18_787;

export const share: CommandDefinition<ShareCommand> = {
  name: 'share',
  usage: '',
  summary: 'Make a link with which your friends donate to you',
  details:
    'Runs a private site with its store until Ctrl-C, and keeps a tunnel to it. Your commands and scripts on this machine use that site, unless LULL_URL names another.',
  examples: [
    'lull share',
    'lull share --from Ada --purpose Malaria',
    'lull share --lan',
    "lull share --tunnel 'ssh -R 80:127.0.0.1:{port} tunnel.example'",
  ],
  flags: {
    Site: {
      '--tunnel <program>':
        'tailscale, cloudflared, or any command that forwards an https address to {port} and prints that address. Default: the first of the two that is installed.',
      '--public <url>': "The tunnel's address, if its command does not print it.",
      '--lan': 'Share with the local network only, without a tunnel or an outside STUN server.',
      '--port <n>': `Port to listen on. Default: ${portDefault}.`,
    },
    Store: {
      ...storeFlags,
      '--directory <folder>':
        'Where the data and the key of the link are stored. Default: lull/stores/share in the data folder.',
    },
    Invitation: invitationFlags,
  },
  parse(invocation) {
    const { flags } = invocation;
    const [word] = invocation.words;
    if (word !== undefined)
      throw new UsageError(
        `Unexpected argument "${word}": lull share takes only options.${flags.has('tunnel') ? " Put the tunnel's command in quotes." : ''}`,
      );
    const [lan, tunnel, address] = [flags.has('lan'), flags.last('tunnel'), flags.last('public')];
    if (lan && tunnel !== undefined) throw new UsageError('Use either --lan or --tunnel.');
    if (address !== undefined && tunnel === undefined)
      throw new UsageError(
        '--public needs --tunnel. If a proxy already runs, use "lull start --public <url> --private".',
      );
    return {
      kind: 'share',
      port: parseIntegerArgument('--port', flags.last('port') ?? String(portDefault), 0, 65_535),
      lan,
      tunnel: tunnel === undefined ? undefined : wordsOf(tunnel),
      publicUrl: address === undefined ? undefined : parsePublicUrl(address),
      ...storeSettingsOf(flags),
      notify: notifySettingsOf(invocation),
      invitation: invitationOf(flags),
    };
  },
};

const quotedText = /"([^"]*)"|'([^']*)'/g;
const word = /(?:"[^"]*"|'[^']*'|[^\s"'])+/g;

/**
 * Splits a command into words. No shell runs it, because stopping a shell would leave its tunnel
 * running. A backslash is an ordinary character, as in a path on Windows.
 * @throws UsageError
 */
function wordsOf(command: string): string[] {
  if (command.replaceAll(word, '').trim() !== '')
    throw new UsageError('--tunnel has a quotation mark that is not closed.');
  const words = command.match(word) ?? [];
  if (words.length === 0) throw new UsageError('--tunnel must name a program or a command.');
  return words.map((each) => each.replaceAll(quotedText, '$1$2'));
}
