// Every limit of the server, in one place; the unit is the last word of each name. Tests pass
// others to `startServer`; operators set the first four in the environment.
import { reportBytesMax } from '../web/protocol/limits.ts';
import type { Rate } from '../web/lib/async/token-bucket.ts';

export interface ServerLimits {
  /** WebSockets of both kinds together. Each tab has two. */
  readonly socketsMax: number;
  /**
   * WebSockets per address: an IPv4 address or an IPv6 /64. A school class behind one router shares
   * one address.
   */
  readonly socketsPerAddressMax: number;
  readonly groupPeersMax: number;
  /** Two groups are merged after they have fitted into one for this long. */
  readonly mergeAfterMs: number;
  /** A group above its limit is split after this long. */
  readonly splitAfterMs: number;
  /**
   * Tabs whose pings differ by this much are far apart. It is about what separates continents, and
   * more than what a poor Wi-Fi adds.
   */
  readonly farMs: number;
  /**
   * How often to check whether groups should be merged or split, and to tell groups about changed
   * neighbours.
   */
  readonly regroupEveryMs: number;

  /** TCP connections, for pages and WebSockets. */
  readonly connectionsMax: number;
  readonly connectionsPerAddressMax: number;
  readonly headersMs: number;
  readonly requestMs: number;
  readonly keepAliveMs: number;
  /** Longer than proxies keep an idle connection, or they would reuse one that is closing. */
  readonly proxyKeepAliveMs: number;
  readonly headerBytesMax: number;
  /** Requests per TCP connection; behind a proxy, per visitor's address on it. */
  readonly requestRate: Rate;

  readonly directoryFrameBytesMax: number;
  readonly directoryFrameRate: Rate;
  readonly introductionFrameBytesMax: number;
  /**
   * A tab that opens all its links sends an offer and about ten candidates to each of up to 23
   * others.
   */
  readonly introductionFrameRate: Rate;
  readonly inboundByteRate: Rate;
  /** How much a slow reader may leave unread before it is disconnected. */
  readonly unsentBytesMax: number;
  /** How much PeerServer may queue for absent peers in total. It drops frames after 5 s. */
  readonly absentByteRate: Rate;

  /**
   * Another server of the site is presumed stopped after this much silence. Its tabs have that long
   * to reconnect elsewhere.
   */
  readonly serverSilentMs: number;

  readonly joinMs: number;
  /** A socket that misses two pings in a row is half-open and is terminated. */
  readonly pingEveryMs: number;
  readonly networksMax: number;
  readonly groupsPerNetworkMax: number;
  /**
   * How many stores have their last group recorded. The oldest are evicted; their tabs then report
   * their last group themselves.
   */
  readonly storesRememberedMax: number;
  readonly siteBytesMax: number;
  /** The size of one package from a mirror or a registry. */
  readonly packageBytesMax: number;
  /** A download fails after this long without a byte. */
  readonly packageStallMs: number;
  /** A request waits this long for a download before the client is told to retry. */
  readonly packageWaitMs: number;

  /** The size of a package's list of versions, as its registry sends it. */
  readonly registryMetadataBytesMax: number;
  /** A list of versions is used for this long before the registry is asked again. */
  readonly registryMetadataFreshMs: number;
  readonly registryCacheBytesMax: number;
  /** Further downloads wait for their turn. */
  readonly registryDownloadsMax: number;
  /** The size of one package on a public site. Only such a site has the two limits below, too. */
  readonly registryPublicBytesMax: number;
  /** What the site downloads and sends, together. One address may use a tenth. */
  readonly registryBytesPerDayMax: number;
  /** Requests per address. */
  readonly registryRequestRate: Rate;

  /**
   * Keys announced by this server's clients. A snapshot of them must fit Redis's default pub/sub
   * buffer of 32 MB.
   */
  readonly trackerKeysMax: number;
  readonly trackerKeysPerAddressMax: number;
  /** Every client may announce this many keys even when the two quotas above are used up. */
  readonly trackerKeysGuaranteed: number;

  /**
   * STUN responses per address, and in total. An open link sends a request every ten seconds, and a
   * school class behind one router shares one address.
   */
  readonly stunRate: Rate;
  readonly stunRateOfAll: Rate;
  /**
   * How long TURN credentials are valid for new allocations. Tabs renew them after half of that.
   */
  readonly turnSeconds: number;

  /** 0 turns the relay off. */
  readonly relayBytesPerDayMax: number;
  /** The memory of all frames that wait for quota. */
  readonly relayDelayedBytesMax: number;
  readonly relayPeerByteRate: Rate;
  readonly relayAddressByteRate: Rate;
  /** To the other servers. Redis disconnects a subscriber that falls 32 MB behind. */
  readonly relayBrokerByteRate: Rate;
  /** What may wait for one reader: from one sender (the windows of a few links), and from all. */
  readonly relayQueuedPerPairBytesMax: number;
  readonly relayQueuedPerPeerBytesMax: number;
  /** Above this total, the readers that are furthest behind in time are disconnected. */
  readonly relayQueuedBytesMax: number;

  readonly reportBodyBytesMax: number;
  /**
   * When the reports file is this large, the server rejects reports until the operator moves the
   * file away.
   */
  readonly reportsFileBytesMax: number;
  /** Reports per address, and in total. */
  readonly reportRate: Rate;
  readonly reportRateOfAll: Rate;
}

export const defaultServerLimits: ServerLimits = {
  socketsMax: 20_000,
  socketsPerAddressMax: 256,
  groupPeersMax: 24,
  mergeAfterMs: 60_000,
  splitAfterMs: 30_000,
  farMs: 60,
  regroupEveryMs: 1_000,

  connectionsMax: 40_000,
  connectionsPerAddressMax: 1_024,
  headersMs: 5_000,
  requestMs: 10_000,
  keepAliveMs: 5_000,
  proxyKeepAliveMs: 125_000,
  headerBytesMax: 16 * 1024,
  requestRate: { burst: 500, perSecond: 100 },

  directoryFrameBytesMax: 4 * 1024,
  directoryFrameRate: { burst: 400, perSecond: 40 },
  introductionFrameBytesMax: 64 * 1024,
  introductionFrameRate: { burst: 1_000, perSecond: 100 },
  inboundByteRate: { burst: 4 * 1024 * 1024, perSecond: 512 * 1024 },
  unsentBytesMax: 2 * 1024 * 1024,
  absentByteRate: { burst: 4 * 1024 * 1024, perSecond: 1024 * 1024 },

  serverSilentMs: 10_000,

  joinMs: 10_000,
  pingEveryMs: 10_000,
  networksMax: 1_024,
  groupsPerNetworkMax: 4_096,
  storesRememberedMax: 100_000,
  siteBytesMax: 128 * 1024 * 1024,
  packageBytesMax: 256 * 2 ** 20,
  packageStallMs: 30_000,
  packageWaitMs: 20_000,

  registryMetadataBytesMax: 64 * 2 ** 20,
  registryMetadataFreshMs: 300_000,
  registryCacheBytesMax: 2 * 2 ** 30,
  registryDownloadsMax: 8,
  registryPublicBytesMax: 64 * 2 ** 20,
  registryBytesPerDayMax: 10 * 2 ** 30,
  registryRequestRate: { burst: 2_000, perSecond: 5 },

  trackerKeysMax: 400_000,
  trackerKeysPerAddressMax: 32_768,
  trackerKeysGuaranteed: 16,

  stunRate: { burst: 2_000, perSecond: 200 },
  stunRateOfAll: { burst: 20_000, perSecond: 10_000 },
  turnSeconds: 24 * 3_600,

  relayBytesPerDayMax: 3 * 2 ** 30,
  relayDelayedBytesMax: 64 * 2 ** 20,
  relayPeerByteRate: { burst: 4 * 2 ** 20, perSecond: 4 * 2 ** 20 },
  relayAddressByteRate: { burst: 8 * 2 ** 20, perSecond: 16 * 2 ** 20 },
  relayBrokerByteRate: { burst: 4 * 2 ** 20, perSecond: 32 * 2 ** 20 },
  relayQueuedPerPairBytesMax: 4 * 2 ** 20,
  relayQueuedPerPeerBytesMax: 16 * 2 ** 20,
  relayQueuedBytesMax: 128 * 2 ** 20,

  reportBodyBytesMax: 2 * reportBytesMax + 1_024,
  reportsFileBytesMax: 16 * 1024 * 1024,
  reportRate: { burst: 10, perSecond: 1 / 60 },
  reportRateOfAll: { burst: 100, perSecond: 1 / 2 },
};
