// `start --lan`: chooses the address and certificate for serving a local network over https, and
// formats the instructions for visitors.
import type { LanAddress } from './lan-address.ts';
import { authorityOf, loadOrCreateLanCertificate } from './lan-certificate.ts';
import { terminalQrCode } from './terminal-qr-code.ts';
import type { ServerOptions } from '../server.ts';

type ListenOptions = Pick<ServerOptions, 'host' | 'tls' | 'authority'>;

export interface LanSetup {
  /** Overrides the options from the environment. */
  readonly options: ListenOptions;
  readonly address: string;
  readonly others: readonly LanAddress[];
  readonly error: string;
}

/**
 * @param host the HOST setting; '' to use the first of `addresses`
 * @param tls the user's own certificate; if null, one is loaded from `certificateFile` or generated
 * @param withAuthority for iOS. Not the default, since older command lines cannot pin such a chain.
 * @throws Error with a one-line message for the user
 */
export async function setUpLan(
  addresses: readonly LanAddress[],
  {
    host,
    tls,
    withAuthority = false,
  }: {
    readonly host: string;
    readonly withAuthority?: boolean;
    readonly tls: ServerOptions['tls'];
  },
  certificateFile: string,
  now: number,
): Promise<LanSetup> {
  const address = host || addresses[0]?.address;
  if (address === undefined)
    throw new Error(
      'This machine is not on a local network. Connect it to the same network as the other devices and try again.',
    );
  const others = host ? [] : addresses.slice(1);
  // Without HOST, listen on all interfaces: the guess may be wrong.
  const listenHost = host || '0.0.0.0';
  if (tls !== null) return { options: { host: listenHost, tls }, address, others, error: '' };
  const { pem, error } = await loadOrCreateLanCertificate(
    certificateFile,
    [address, ...others.map((other) => other.address)],
    now,
    withAuthority,
  );
  const authority = authorityOf(pem);
  return {
    options: { host: listenHost, tls: { cert: pem, key: pem }, authority },
    address,
    others,
    error,
  };
}

/** The text below the line that names the address. `link` may be an invite link. */
export function formatLanInstructions(
  { others, options }: LanSetup,
  link: string,
  colours: boolean,
): string {
  const { origin, port } = new URL(link);
  const lines = [
    '',
    terminalQrCode(link, colours),
    '',
    'Open this address on any device in this network, or scan the QR code. Each browser warns once, because the site uses a self-signed',
    'certificate. Press "Advanced", then "Proceed" (Chrome, Edge) or "Accept the Risk and Continue" (Firefox); in Safari "Show Details", then "visit this website".',
  ];
  if (options.authority !== undefined)
    lines.push(
      `On an iPhone or iPad, also open ${origin}/lull.crt in Safari, install it under Settings > Profile Downloaded,`,
      'and turn it on under Settings > General > About > Certificate Trust Settings. It is valid only for the addresses of this machine.',
    );
  else lines.push('If iPhones and iPads do not join, restart with LAN_CA=1.');
  if (others.length > 0)
    lines.push(
      `If the address does not open, try ${others.map(({ card, address }) => `https://${address}:${port}${link.slice(origin.length)} (${card})`).join(', ')}.`,
    );
  return lines.join('\n');
}
