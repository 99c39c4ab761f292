// Sends a message of the largest size through the site's relay, between two peers of a network that
// exists only for this check.
import { randomBytes } from 'node:crypto';
import { browserClock } from '../../../adapters/browser/browser-clock.ts';
import { browserRandom } from '../../../adapters/browser/browser-random.ts';
import { signerOfSeed } from '../../../adapters/profile/web-crypto.ts';
import { RelayTransport } from '../../../adapters/relay/relay-transport.ts';
import {
  directoryUrlOf,
  peerDirectory,
  type DirectorySocket,
} from '../../../adapters/server/directory-client.ts';
import { configureWebSockets, WebSocket } from '../shims/web-socket.ts';
import { dormantNetworkOf } from '../../../protocol/signaling/tracker.ts';
import { networkOf, type SiteAddress } from '../site.ts';
import { messageOf } from '../../sdk/errors.ts';
import { deferred } from '../../sdk/lib/deferred.ts';
import { bytes as formatBytes } from '../../../data/text/format.ts';
import { makePeerId } from '../../../lib/ids.ts';
import type { Link } from '../../../platform/ports.ts';
import { relayMessageBytesMax } from '../../../protocol/signaling/relay.ts';
import { failed, passed, warning, type Finding } from './finding.ts';
import { responseMsMax, type SiteFacts } from './inspect-site.ts';

const ignore = () => undefined;

/** For a site that has no relay. */
export const checkWithoutRelay = ({ site }: SiteFacts): Finding =>
  site.hasTurn
    ? passed('The site relays only through its TURN server.')
    : warning(
        'The site has no relay, so about one pair of tabs in ten cannot connect.',
        'Set RELAY_GIB_PER_DAY above 0.',
      );

export async function checkRelay({ address, site, health }: SiteFacts): Promise<Finding> {
  await configureWebSockets(address);
  // A private site admits no other network. In its dormant one, the two peers disturb no group.
  const network = site.isPrivate
    ? dormantNetworkOf(await networkOf(address))
    : `doctor ${randomBytes(16).toString('hex')}`;
  const peers = new RelayPeers(address, network);
  try {
    await Promise.race([peers.failure, passMessage(peers)]);
    const left = health.relayQuotaBytes;
    const quota = left === undefined ? '' : ` ${formatBytes(left)} of its quota is left.`;
    return passed(`It passed a message of ${formatBytes(relayMessageBytesMax)}.${quota}`);
  } catch (error) {
    return peers.isOverQuota
      ? failed('Its quota is used up.', 'Raise RELAY_GIB_PER_DAY.')
      : failed(
          `It passed no message. ${messageOf(error)}`,
          `Make the proxy pass binary WebSocket messages of over ${formatBytes(relayMessageBytesMax)}. Several servers need the same REDIS_URL.`,
        );
  } finally {
    peers.stop();
  }
}

async function passMessage(peers: RelayPeers): Promise<void> {
  const received = deferred<void>();
  const recipient = await peers.join((link) => link.data.onMessage(() => received.resolve()));
  const sender = await peers.join(ignore);
  const link = await sender.transport.dial(recipient.peer);
  if (!link.ok) throw new Error(link.fault.message);
  link.value.onClose(() => received.reject(new Error('The link closed.')));
  link.value.data.send(randomBytes(relayMessageBytesMax));
  await received.promise;
}

class RelayPeers {
  readonly #clock = browserClock(null);
  readonly #failure = deferred<never>();
  readonly #transports: RelayTransport[] = [];
  readonly #stops: (() => void)[] = [];
  #isStopped = false;
  /** Rejects when a peer loses its socket, or the time is up. */
  readonly failure = this.#failure.promise;

  constructor(
    private readonly address: SiteAddress,
    private readonly network: string,
  ) {
    this.#clock.after(responseMsMax, () => this.#failure.reject(new Error('The time ran out.')));
  }

  get isOverQuota(): boolean {
    return this.#transports.some((transport) => transport.obstacle() === 'relay-quota');
  }

  async join(onLink: (link: Link) => void) {
    const [clock, random] = [this.#clock, browserRandom()];
    const signer = await signerOfSeed(new Uint8Array(randomBytes(32)));
    const { identity } = signer;
    const peer = makePeerId(identity, random.bytes(8));
    const directory = peerDirectory({
      clock,
      random,
      url: directoryUrlOf(new URL(this.address.origin)),
      openSocket: (url) => new WebSocket(url) as unknown as DirectorySocket,
    });
    const transport = new RelayTransport({ clock, random, socket: directory.binary });
    await transport.start(peer, onLink);
    if (this.#isStopped) return this.failure;
    this.#transports.push(transport);
    this.#stops.push(() => directory.stop());
    const welcomed = deferred<void>();
    directory.start(
      {
        network: this.network,
        peer,
        identity,
        store: null,
        lastGroup: null,
        prove: (challenge) => signer.sign(challenge),
      },
      {
        welcome: () => welcomed.resolve(),
        state: (state, reason) => {
          if (state === 'up') return;
          this.#failure.reject(new Error(state === 'refused' ? reason : 'The WebSocket closed.'));
        },
        moved: ignore,
        around: ignore,
        joined: ignore,
        left: ignore,
      },
    );
    await welcomed.promise;
    return { peer, transport };
  }

  stop(): void {
    this.#isStopped = true;
    for (const stop of this.#stops) stop();
    this.#clock.stop();
  }
}
