// The tunnel programs that `lull share` knows, and the choice between them.
import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { delimiter, join } from 'node:path';
import type { Environment } from '../../client/node/folders.ts';
import { UsageError } from '../commands/definition.ts';

export interface TunnelProgram {
  readonly name: string;
  /** The command's words, in which `{port}` stands for the site's port, and `{config}` for a file without settings. */
  readonly words: readonly string[];
  /** Tells the user what the tunnel's service sees, and how long its address lasts. */
  readonly disclosure: string;
  /** Variables that the program needs. */
  readonly env?: Environment;
  /** What to check if the program opens no tunnel. */
  readonly advice?: string;
  /** The form of the tunnel's origin, if that is known. */
  readonly origin?: RegExp;
  /** The address is first tried `afterMs` after the program has printed a matching `line`. */
  readonly ready?: { readonly line: RegExp; readonly afterMs: number };
  /** The program is restarted when its address has failed for this long. */
  readonly lostAfterMs: number;
}

export const tailscale: TunnelProgram = {
  name: 'tailscale',
  words: ['tailscale', 'funnel', '{port}'],
  disclosure:
    "Tailscale Funnel carries the traffic encrypted, and sees your donors' IP addresses. The link lasts, but a new name can take ten minutes to reach others.",
  // Otherwise the Mac app opens its window.
  env: { TAILSCALE_BE_CLI: '1' },
  origin: /\.ts\.net$/,
  lostAfterMs: 20_000,
};

export const cloudflared: TunnelProgram = {
  name: 'cloudflared',
  // Many networks block cloudflared's default protocol, QUIC. The ingress rules in the user's own
  // configuration would override --url, and publish another service.
  words:
    'cloudflared tunnel --config {config} --no-autoupdate --protocol http2 --url http://127.0.0.1:{port}'.split(
      ' ',
    ),
  disclosure:
    "Cloudflare's quick tunnel sees your donors' IP addresses and could alter the pages that they run. The link is new at every start.",
  advice:
    'cloudflared needs outgoing connections to port 7844, and ignores proxies. If your network blocks them, try Tailscale or "lull share --lan".',
  origin: /^https:\/\/(?!api\.)[\w-]+\.trycloudflare\.com$/,
  // A resolver that is asked too early remembers the name as missing.
  ready: { line: /Registered tunnel connection/, afterMs: 10_000 },
  // cloudflared reconnects by itself, whereas a restart loses the address.
  lostAfterMs: 60_000,
};

/** The program whose address lasts comes first. */
const knownPrograms = [tailscale, cloudflared];

/** Tailscale's Mac app has its command here, and not on the PATH. */
const macTailscale = '/Applications/Tailscale.app/Contents/MacOS/Tailscale';

const installCommands: Partial<Record<NodeJS.Platform, string>> = {
  darwin: 'brew install cloudflared',
  win32: 'winget install --id Cloudflare.cloudflared',
  linux: `sudo curl -L -o /usr/local/bin/cloudflared https://github.com/cloudflare/cloudflared/releases/latest/download/cloudflared-linux-${process.arch === 'x64' ? 'amd64' : process.arch} && sudo chmod +x /usr/local/bin/cloudflared`,
};

/**
 * Returns the programs to try, in order.
 * @throws UsageError if `words` asks for a known program, or for any, and it is not installed
 */
export function chooseTunnels(
  words: readonly string[] | undefined,
  env: Environment,
  platform = process.platform,
): readonly TunnelProgram[] {
  const wanted = knownPrograms.filter(
    ({ name }) => words === undefined || words.join(' ') === name,
  );
  if (words !== undefined && wanted.length === 0) return [programOf(words)];
  const installed = wanted.flatMap((program) => {
    const path = locate(program.name, env, platform);
    return path === undefined ? [] : { ...program, words: program.words.with(0, path) };
  });
  if (installed.length > 0) return installed;
  const install = installCommands[platform];
  throw new UsageError(
    [
      words === undefined
        ? 'A link for the internet needs a tunnel program, and none is installed.'
        : `${words[0]} is not installed.`,
      `cloudflared needs no account. ${install === undefined ? 'See https://github.com/cloudflare/cloudflared' : `To install it:\n  ${install}`}`,
      'Tailscale needs an account, and gives a link that lasts: https://tailscale.com/download',
      'For people on your own network, "lull share --lan" needs neither.',
    ].join('\n'),
  );
}

/** Returns the command and the environment with which the program publishes `port` and no more. */
export async function tunnelCommand(
  program: TunnelProgram,
  port: number,
  folder: string,
  env: Environment,
): Promise<{ readonly words: readonly string[]; readonly env: Environment }> {
  const config = join(folder, 'tunnel.yml');
  const words = program.words.map((word) =>
    word === '{config}' ? config : word.replaceAll('{port}', String(port)),
  );
  if (!words.includes(config)) return { words, env: { ...env, ...program.env } };
  await writeFile(config, '{}\n');
  // cloudflared also reads each of its flags from such a variable.
  const others = Object.entries(env).filter(([name]) => !name.startsWith('TUNNEL_'));
  return { words, env: Object.fromEntries(others) };
}

function programOf(words: readonly string[]): TunnelProgram {
  const known = knownPrograms.find(({ name }) => name === words[0]);
  return {
    name: words[0]!,
    words,
    disclosure:
      "The tunnel's service sees your donors' IP addresses. If it holds the address's certificate, it could alter the pages that they run.",
    lostAfterMs: known?.lostAfterMs ?? 20_000,
  };
}

function locate(name: string, env: Environment, platform: NodeJS.Platform): string | undefined {
  const file = platform === 'win32' ? `${name}.exe` : name;
  const folders = (env['PATH'] ?? '').split(delimiter).filter((folder) => folder !== '');
  const paths = folders.map((folder) => join(folder, file));
  if (name === tailscale.name && platform === 'darwin') paths.push(macTailscale);
  return paths.find((path) => existsSync(path));
}

/**
 * Returns the https addresses in a line that have no path. Terms of service and the like have one.
 */
export const originsIn = (line: string): string[] =>
  (line.match(/https:\/\/[\w.:/#?=&%-]*[\w/]/g) ?? [])
    .filter((text) => URL.canParse(text))
    .map((text) => new URL(text))
    .filter(({ href, origin }) => href === `${origin}/`)
    .map(({ origin }) => origin);
