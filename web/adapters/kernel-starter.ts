// Wires a kernel to the adapters that the site's pages, /embed and Node have in common. The site
// renders its first page while this module loads.
import { IceServers, type IceServersOptions } from './webrtc/ice-servers.ts';
import { createOperatorApi } from './server/operator-api-client.ts';
import { directoryUrlOf, peerDirectory, type PeerDirectory } from './server/directory-client.ts';
import { peerjsTransport, peerServerAt } from './webrtc/peerjs-transport.ts';
import { openLoopbackConnection } from './webrtc/loopback-connection.ts';
import type { Gate } from './relay/deferred-transport.ts';
import { fallbackTransport } from './relay/fallback-transport.ts';
import { RelayTransport } from './relay/relay-transport.ts';
import type { RelayOnly } from './profile/relay-only-setting.ts';
import { isLinkReplacedNow } from './server/replaced-link.ts';
import { thisPagesSite, type SiteAccess } from './server/site-access.ts';
import { asMemberOf } from './server/site-admission.ts';
import type { Site } from './server/site-config.ts';
import { hasOtherWireVersion } from './server/site-upgrade.ts';
import { webDigest } from './profile/web-crypto.ts';
import { migrateStorage } from '../kernel/storage-migration.ts';
import { startKernel, type Kernel, type KernelOptions } from '../kernel/kernel.ts';
import { hexOf } from '../lib/bytes/bytes.ts';
import type { PeerId } from '../lib/ids.ts';
import type { OutdatedCause } from '../protocol/jobs/activity.ts';
import type { Outcome } from '../lib/outcome.ts';
import type { Directory, Platform, Storage, Transport } from '../platform/ports.ts';
import { introductionProofBytes, introductionToken } from '../protocol/signaling/directory.ts';

export interface StarterOptions extends Pick<
  Platform,
  'clock' | 'random' | 'coder' | 'signer' | 'machine' | 'mayGoDormant'
> {
  readonly site: Site;
  readonly joined: Pick<KernelOptions, 'network' | 'networkKey'>;
  readonly relay: Pick<RelayOnly, 'isOn'>;
  /**
   * Until it has begun, all links go through the site's relay. On a site without one, the kernel
   * stays out of the network, and has to be restarted.
   */
  readonly participation?: Gate;
  /** Without it, all links go through the site's relay. Default: whether the browser has it. */
  readonly hasWebRtc?: boolean;
  /** Default: the site of this page. */
  readonly access?: SiteAccess;
  /** Default: the console. */
  readonly report?: Platform['report'];
  readonly checkIceServer?: IceServersOptions['tryOut'];
  /** Each kernel gets one of its own. */
  readonly sandbox: () => Platform['sandbox'];
  readonly onSite?: (version: string) => void;
  /** The site's other peers no longer meet this kernel. */
  readonly onOutdated: (cause: OutdatedCause) => void;
}

/** `before` is the in-memory storage that the page used until `storage` became available. */
export type KernelStarter = (
  storage: Storage,
  profileRole: NonNullable<Platform['profileRole']>,
  before?: Storage,
) => Promise<Outcome<Kernel>>;

const toConsole: Platform['report'] = (level, message, detail) => {
  const write = level === 'bug' ? console.error : level === 'warning' ? console.warn : console.info;
  write(message, detail ?? '');
};

/** This serves a tab that nobody could reach, so that no member keeps dialling it. */
const noDirectory: Directory = {
  start: (_join, listener) => listener.state('down', 'This site has no relay for visitors.'),
  stop: () => undefined,
};

export function kernelStarter(options: StarterOptions): KernelStarter {
  const {
    site,
    joined,
    relay,
    participation,
    hasWebRtc = typeof RTCPeerConnection !== 'undefined',
    sandbox,
    onSite,
    onOutdated,
    access = thisPagesSite(),
    report = toConsole,
    checkIceServer,
    ...ports
  } = options;
  const { clock, random, signer } = ports;
  const request = asMemberOf(joined.network, access.fetch);
  const operator = createOperatorApi(site.operator, request);
  const ice = new IceServers({
    clock,
    fixed: site.iceServers,
    turn: site.turn,
    report,
    ask: request,
    ...(checkIceServer && { tryOut: checkIceServer }),
  });
  const tokenOf = async (self: PeerId) =>
    introductionToken(signer.identity, hexOf(await signer.sign(introductionProofBytes(self))));
  // Both changes need a restart of the server, so they are looked for whenever it is joined.
  // A private site refuses the old link's network instead.
  const checkSite = async (version = site.siteVersion) => {
    if (await isLinkReplacedNow(access, joined.networkKey)) onOutdated('link-replaced');
    else if (version !== site.siteVersion && (await hasOtherWireVersion(access.fetch)))
      onOutdated('site-upgraded');
  };
  // A tab that always hides its address has nothing to wait for.
  const gate = () => (relay.isOn() ? undefined : participation);
  const transportOn = (directory: PeerDirectory): Transport => {
    const relayOnly = relay.isOn();
    const direct = peerjsTransport({
      clock,
      random,
      report,
      tokenOf,
      server: peerServerAt(access.url),
      ice,
      relayOnly,
      after: directory.begun,
      onServerLost: directory.onLost,
    });
    if (!site.relay && gate()?.hasBegun() !== false) return direct;
    const relayed = new RelayTransport({
      clock,
      random,
      socket: directory.binary,
      ...(ports.mayGoDormant === true && { whileLinked: openLoopbackConnection }),
    });
    const canDial = hasWebRtc && (!relayOnly || site.hasTurn);
    return canDial ? fallbackTransport(direct, relayed, clock, gate()) : relayed;
  };
  const contribution = { parts: 0, items: 0, failed: 0, cpuMs: 0 };
  const carried = new WeakSet<Storage>();
  return async (storage, profileRole, before) => {
    // Only once, however often the start is retried, because counters are added to the stored ones.
    if (before !== undefined && !carried.has(before)) {
      carried.add(before);
      const outcome = await migrateStorage(before, storage);
      if (!outcome.ok)
        report(
          'warning',
          'Could not save all of this page’s in-memory data to storage',
          outcome.fault,
        );
    }
    const directory = peerDirectory({
      clock,
      random,
      url: directoryUrlOf(access.url),
      onSite(version) {
        onSite?.(version);
        void checkSite(version);
      },
      onNotAdmitted: () => void checkSite(),
    });
    const platform: Platform = {
      ...ports,
      contribution,
      digest: webDigest,
      report,
      operator,
      storage,
      profileRole,
      transport: transportOn(directory),
      directory: site.relay || gate()?.hasBegun() !== false ? directory : noDirectory,
      sandbox: sandbox(),
    };
    return startKernel(platform, { bootDocument: site.bootDocument, ...joined });
  };
}
