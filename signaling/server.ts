// Assembles the server, in one process and on one port: the site, the group directory, PeerServer,
// health and metrics.
import {
  createServer as createHttpServer,
  type IncomingMessage,
  type Server,
  type ServerResponse,
} from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { hostname } from 'node:os';
import { Socket, type AddressInfo } from 'node:net';
import { performance } from 'node:perf_hooks';
import manifest from '../package.json' with { type: 'json' };
import { Admission } from './admission.ts';
import { addressKey, forwardedFor, requestAddress, KeyedCounter } from './client-address.ts';
import { followRenewals, type Certificate, type TlsOptions } from './http/certificate-renewal.ts';
import { ClockSamples } from './http/clock-samples.ts';
import { GroupDirectory, type DirectoryDoor } from './directory/directory.ts';
import { Introductions, introductionsPath } from './webrtc/peerjs-server.ts';
import { defaultServerLimits, type ServerLimits } from './limits.ts';
import { isReachable } from './reachability.ts';
import { ServerMetrics } from './metrics.ts';
import { openOperatorApi } from './operator/operator-api.ts';
import { ServerCluster, type ClusterBroker } from './cluster/server-cluster.ts';
import { PythonPackageServer, type PackageSources } from './http/python-package-server.ts';
import { RegistryServer } from './registry/registry-server.ts';
import type { RegistrySettings } from './registry/registry-settings.ts';
import { RequestHandler } from './http/request-handler.ts';
import { openNpmPackage } from './http/npm-package.ts';
import { packageVersionOf } from './http/package-paths.ts';
import { PlatformWheels } from './http/platform-wheels.ts';
import { selfSignedFingerprint } from './http/self-signed.ts';
import { loadSite, withBootDocument, withPreviousSites } from './http/site-files.ts';
import { redirectHttpToHttps } from './http/https-redirect.ts';
import { SocketGate } from './http/socket-gate.ts';
import {
  startStun,
  type StunContext,
  type StunOptions,
  type StunServer,
} from './webrtc/stun-server.ts';
import { TokenBuckets } from '../web/lib/async/token-bucket.ts';
import { protocolVersion } from '../web/protocol/limits.ts';
import { turnCredentials, type TurnOptions } from './webrtc/turn-credentials.ts';
import type { RateHistory, Rates } from '../web/protocol/operator/price-schema.ts';
import type { SiteDescription } from '../web/protocol/operator/site-description.ts';

const directoryPath = '/directory';
const clientErrorStatuses: Readonly<Record<string, string>> = {
  ERR_HTTP_REQUEST_TIMEOUT: '408 Request Timeout',
  HPE_HEADER_OVERFLOW: '431 Request Header Fields Too Large',
};

export interface ServerOptions extends PackageSources {
  /** 0 takes any free port. */
  readonly port: number;
  readonly host: string;
  /** null means http. */
  readonly tls: TlsOptions | null;
  /** The certificate of the site's own CA in PEM, for visitors to install. */
  readonly authority?: string | undefined;
  readonly siteDirectory: string;
  /** Replaces the site's own /boot.xml. */
  readonly bootDocument?: string | undefined;
  /** Holds a copy of each earlier site whose tabs may still be open. */
  readonly previousSitesDirectory?: string;
  /** The clone or installed package to serve as the npm package. */
  readonly packageDirectory?: string | undefined;
  /** If absent, the site passes on no packages of npm or PyPI. */
  readonly registries?: RegistrySettings | undefined;
  /** Where `npm run wheels` writes. */
  readonly wheelsDirectory?: string;
  /** Passed on to the tabs unchanged. */
  readonly iceServers: readonly unknown[];
  /** If absent or null, this server does not answer STUN requests. */
  readonly stun?: StunOptions | null;
  readonly turn?: TurnOptions | null;
  /** How many proxies a request passes, each of which appends to X-Forwarded-For. */
  readonly proxyHops: number;
  readonly origins: readonly string[];
  /**
   * Holds the operator's public key, deny list and reports (operator-files.ts); null if the site
   * has no operator.
   */
  readonly operatorDirectory?: string | null;
  /** Connects the servers of one site; null if this is the only one. */
  readonly broker?: ClusterBroker | null;
  /** Tabs connected to servers in other regions count as distant. */
  readonly region?: string;
  /** The prices on usage statements. */
  readonly rates?: Rates | undefined;
  /** Requests for /config.json wait for it, and it must not reject. */
  readonly rateHistory?: Promise<RateHistory>;
  /** Of the stores that run beside this server. Tabs believe their usage statements. */
  readonly storeIdentities?: ReadonlySet<string>;
  readonly description?: SiteDescription | undefined;
  /** Whether donors get engines from each other, to spare this server's uplink. */
  readonly sharesEngines?: boolean;
  /** Exceptions to the pages' Permissions-Policy. They never apply to the sandbox. */
  readonly allowedFeatures?: readonly string[];
  /** Passed on in /config.json, so that stores and donors recognise the site at a new address. */
  readonly identity?: unknown;
  /**
   * Passed on in /config.json, so that clients recognise a replaced invite link. Requests wait for
   * it, and it must not reject.
   */
  readonly invite?: Promise<unknown>;
  /** Makes the site private: the id of the only network that it serves. It must not reject. */
  readonly onlyNetwork?: Promise<string>;
  /** The origin at which a tunnel now serves the site, if that is known. */
  readonly tunnelOrigin?: () => string | undefined;
  readonly onVisit?: DirectoryDoor['onVisit'];
  /** The states of the stores that run beside this server, by network, for /health. */
  readonly storeStates?: () => Readonly<Record<string, string>>;
  readonly limits?: Partial<ServerLimits>;
  /** Receives unexpected problems, one line each. */
  readonly report: (message: string) => void;
}

export interface RunningServer {
  /** The address to open on this machine, such as 'http://localhost:8787'. */
  readonly url: string;
  readonly port: number;
  readonly siteVersion: string;
  /**
   * Closes every socket and stops listening. Resolves when everything is closed, within 1.5 s.
   * Idempotent.
   */
  close(): Promise<void>;
}

/**
 * @throws Error with a one-line message for the user, if the port is in use, the site is missing,
 * or the certificate is unusable
 */
export async function startServer(options: ServerOptions): Promise<RunningServer> {
  const limits: ServerLimits = { ...defaultServerLimits, ...options.limits };
  const startedAt = performance.now();
  const nowMs = () => performance.now();
  const metrics = new ServerMetrics();
  const built = await loadSite(options.siteDirectory, limits.siteBytesMax);
  const current = withBootDocument(built, options.bootDocument);
  const { previousSitesDirectory: previous } = options;
  const site =
    previous === undefined
      ? current
      : await withPreviousSites(current, previous, limits.siteBytesMax, options.report);

  const operatorDirectory = options.operatorDirectory ?? null;
  const operator =
    operatorDirectory === null
      ? undefined
      : await openOperatorApi({ ...options, directory: operatorDirectory, limits, metrics, nowMs });

  const packages = await PythonPackageServer.open(options, site, limits);
  const { packageDirectory } = options;
  const packageVersion = packageVersionOf(site) ?? manifest.version;
  const npmPackage =
    packageDirectory === undefined
      ? undefined
      : await openNpmPackage(packageDirectory, packageVersion, options.report);

  let fingerprint: string | undefined;
  const server = createServer(options, limits, ({ cert }) => {
    fingerprint = selfSignedFingerprint(cert);
  });
  const gate = new SocketGate({
    limits,
    metrics,
    nowMs,
    proxyHops: options.proxyHops,
    origins: () => [...options.origins, options.tunnelOrigin?.() ?? []].flat(),
    report: options.report,
  });
  const { broker = null } = options;
  const name = () =>
    `${hostname()}:${(server.address() as AddressInfo | null)?.port ?? options.port}`;
  const { serverSilentMs } = limits;
  const cluster =
    broker === null
      ? undefined
      : new ServerCluster({
          broker,
          name,
          nowMs,
          wallMs: Date.now,
          serverSilentMs,
          metrics,
          report: options.report,
        });
  const admission = new Admission(options.onlyNetwork);
  const registries = new RegistryServer({
    settings: options.registries,
    audience: admission.isPrivate ? 'members' : isReachable(options) ? 'public' : 'loopback',
    proxyHops: options.proxyHops,
    limits,
    nowMs,
    report: options.report,
  });
  const directory = new GroupDirectory(
    limits,
    metrics,
    site.version,
    nowMs,
    options.report,
    options.region,
    cluster,
    { admitsNetwork: (network) => admission.admitsNetwork(network), onVisit: options.onVisit },
  );
  const introductions = new Introductions(
    server,
    limits,
    metrics,
    nowMs,
    options.report,
    cluster,
    admission.isPrivate ? (peer) => directory.hasJoined(peer) : undefined,
  );
  const uptimeSeconds = () => (performance.now() - startedAt) / 1_000;

  let stun: StunServer | undefined;
  const { turn = null } = options;
  const clocks = new ClockSamples(Date.now);
  const httpHandler = new RequestHandler({
    site,
    admits: (request) => admission.admitsRequest(request),
    authority: options.authority,
    allowedFeatures: options.allowedFeatures,
    config: async () => ({
      iceServers: options.iceServers,
      siteVersion: site.version,
      protocol: protocolVersion,
      operator: operator?.key ?? null,
      turn: turn !== null,
      relay: limits.relayBytesPerDayMax > 0,
      sharesEngines: options.sharesEngines,
      ...(admission.isPrivate && { isPrivate: true }),
      ...(isReachable(options) && { isReachable: true }),
      tunnelOrigin: options.tunnelOrigin?.(),
      identity: options.identity,
      invite: await options.invite,
      rates: options.rates,
      billing: options.rateHistory && {
        rateHistory: await options.rateHistory,
        stores: [...(options.storeIdentities ?? [])],
      },
      description: options.description,
      fingerprint,
      stunPort: stun === undefined ? null : (options.stun?.publicPort ?? stun.port),
    }),
    turn: () => (turn === null ? null : turnCredentials(turn, limits.turnSeconds, Date.now())),
    operator,
    packages,
    registries: (...request) => registries.handle(...request),
    packageVersion,
    npmPackage,
    wheels: new PlatformWheels(options.wheelsDirectory, packageVersion),
    clock: (request, clientTime) =>
      clocks.exchange(requestAddress(request, options.proxyHops), clientTime),
    health: (request) => ({
      ...storeHealth(options.storeStates?.() ?? {}),
      version: manifest.version,
      siteVersion: site.version,
      uptimeSeconds: Math.floor(uptimeSeconds()),
      ...directory.counts(),
      relayQuotaBytes: directory.relay.quotaLeftBytes,
      client: {
        address: requestAddress(request, options.proxyHops),
        forwardedHops: forwardedFor(request).length,
        trustedHops: options.proxyHops,
      },
    }),
    metricsText: () => {
      const { networks, groups, peers } = directory.counts();
      const memory = process.memoryUsage();
      const { user, system } = process.cpuUsage();
      return metrics.text([
        [
          'lull_sockets',
          'Open WebSockets, by endpoint.',
          { endpoint: 'directory' },
          gate.count('directory'),
        ],
        ['lull_sockets', '', { endpoint: 'introductions' }, gate.count('introductions')],
        ['lull_networks', 'Networks with a peer online.', {}, networks],
        ['lull_groups', 'Groups with a peer online.', {}, groups],
        ['lull_peers', 'Peers online.', {}, peers],
        [
          'lull_tracker_keys',
          'Keys announced by the clients of this server.',
          {},
          directory.tracker.keyCount,
        ],
        [
          'lull_relay_queued_bytes',
          'Relayed bytes that wait for their readers.',
          {},
          directory.relay.queuedBytes,
        ],
        [
          'lull_relay_quota_bytes',
          'What is left of the relay quota, which refills continuously.',
          {},
          directory.relay.quotaLeftBytes,
        ],
        ...(cluster === undefined
          ? []
          : [
              ['lull_other_servers', 'Other servers of this site.', {}, cluster.count] as const,
              [
                'lull_broker_up',
                'Whether the broker between the servers can be reached.',
                {},
                Number(cluster.up),
              ] as const,
            ]),
        [
          'lull_uptime_seconds',
          'Time since the server started.',
          {},
          Math.round(uptimeSeconds() * 10) / 10,
        ],
        ['process_resident_memory_bytes', 'Resident memory.', {}, memory.rss],
        ['process_cpu_seconds_total', 'Processor time since the start.', {}, (user + system) / 1e6],
        ['nodejs_heap_used_bytes', 'Heap in use.', {}, memory.heapUsed],
      ]);
    },
    onResponse: (status) => metrics.count('lull_http_requests_total', { status: String(status) }),
  });

  limitConnections(server, options, limits, metrics);
  // A proxy sends the requests of many visitors over one connection, so each address on it has its
  // own limit.
  const requests = new WeakMap<Socket, TokenBuckets>();
  server.on('request', (request: IncomingMessage, response: ServerResponse) => {
    gate.checkForLostUpgrade(request);
    let buckets = requests.get(request.socket);
    if (buckets === undefined)
      requests.set(request.socket, (buckets = new TokenBuckets(limits.requestRate, nowMs)));
    if (buckets.take(requestAddress(request, options.proxyHops)))
      return httpHandler.handle(request, response);
    metrics.refused('requests');
    response.writeHead(429, { Connection: 'close', 'Content-Length': '0' }).end();
  });
  server.on('upgrade', (request: IncomingMessage, socket: Socket, head: Buffer) => {
    const path = (request.url ?? '').split('?', 1)[0];
    gate.upgrade(
      path === directoryPath ? directory : path === introductionsPath ? introductions : undefined,
      request,
      socket,
      head,
    );
  });

  let closing: Promise<void> | undefined;
  const close = () =>
    (closing ??= new Promise<void>((resolve) => {
      server.close(() => resolve());
      // Before the sockets close, so that the other servers retain these tabs while they reconnect.
      cluster?.close();
      gate.close();
      directory.close();
      introductions.close();
      stun?.close();
      packages.close();
      registries.close();
      server.closeIdleConnections();
      setTimeout(() => server.closeAllConnections(), 500).unref();
    }));

  try {
    await listen(server, options);
    if (options.stun)
      stun = await listenForStun(options.stun, server, {
        limits,
        metrics,
        nowMs,
        report: options.report,
      });
    cluster?.start({
      snapshot: () => ({
        members: directory.localMembers(),
        reachable: introductions.localPeers(),
        past: directory.regroupHistory(),
        announced: directory.tracker.snapshot(),
      }),
      announced: (announcement, serverId) => directory.onRemoteAnnouncement(announcement, serverId),
      joined: (member, serverId) => directory.onRemoteJoin(member, serverId),
      left: (peer, serverId) => directory.onRemoteLeave(peer, serverId),
      regrouped: (regrouping) => directory.onRemoteRegrouping(regrouping),
      past: (past) => directory.mergeHistory(past),
      reachable: (peer, serverId) => introductions.onRemoteConnect(peer, serverId),
      unreachable: (peer, serverId) => introductions.onRemoteDisconnect(peer, serverId),
      frame: (to, text) => introductions.onRemoteFrame(to, text),
      relayFrame: (to, bytes) => directory.relay.onRemoteFrame(to, bytes),
    });
  } catch (error) {
    void close();
    throw error;
  }
  server.on('error', (error) => options.report(`server: ${error.message}`));
  const { port } = server.address() as AddressInfo;
  return { url: urlOf(options, port), port, siteVersion: site.version, close };
}

/** `onCertificate` receives the first certificate, and each renewed one. */
function createServer(
  options: ServerOptions,
  limits: ServerLimits,
  onCertificate: (certificate: Certificate) => void,
): Server {
  const settings = {
    maxHeaderSize: limits.headerBytesMax,
    headersTimeout: limits.headersMs,
    requestTimeout: limits.requestMs,
    keepAliveTimeout: options.proxyHops > 0 ? limits.proxyKeepAliveMs : limits.keepAliveMs,
    // How often Node checks these timeouts.
    connectionsCheckingInterval: 500,
  };
  if (options.tls === null) return createHttpServer(settings);
  try {
    const server = createHttpsServer({
      ...settings,
      ...options.tls,
      handshakeTimeout: limits.headersMs,
    });
    redirectHttpToHttps(server, limits.headersMs);
    onCertificate(options.tls);
    followRenewals(server, options.tls, onCertificate, options.report);
    return server;
  } catch (error) {
    throw new Error(`TLS_CERT and TLS_KEY cannot be used: ${(error as Error).message}`);
  }
}

/**
 * Limits TCP connections, in total and per address. Behind a proxy all come from one address, so
 * only the total counts there.
 */
function limitConnections(
  server: Server,
  options: ServerOptions,
  limits: ServerLimits,
  metrics: ServerMetrics,
): void {
  server.maxConnections = limits.connectionsMax;
  const perAddress = new KeyedCounter();
  server.on('connection', (socket: Socket) => {
    socket.on('error', () => socket.destroy());
    if (options.proxyHops > 0) return;
    const address = addressKey(socket.remoteAddress);
    if (perAddress.get(address) >= limits.connectionsPerAddressMax) {
      metrics.refused('connections-address');
      socket.destroy();
      return;
    }
    perAddress.increment(address);
    socket.on('close', () => perAddress.decrement(address));
  });
  server.on('clientError', (error: NodeJS.ErrnoException, socket) => {
    // Browsers preconnect. A response on a connection that has sent no request would be taken as
    // the response to its first request.
    const hasRequest = socket instanceof Socket && socket.bytesRead > 0;
    if (!socket.writable || !hasRequest) return void socket.destroy();
    const status = clientErrorStatuses[error.code ?? ''] ?? '400 Bad Request';
    socket.end(`HTTP/1.1 ${status}\r\nConnection: close\r\nContent-Length: 0\r\n\r\n`, () =>
      socket.destroy(),
    );
  });
}

function listen(server: Server, { port, host }: ServerOptions): Promise<void> {
  return new Promise((resolve, reject) => {
    server.once('error', (error: NodeJS.ErrnoException) =>
      reject(new Error(listenErrorMessage(error, port, host))),
    );
    // Without a host, Node listens on '::', or on '0.0.0.0' if the machine has no IPv6.
    server.listen(port, host === '::' ? undefined : host, () => {
      server.removeAllListeners('error');
      resolve();
    });
  });
}

/** undefined if no STUN port was configured and the HTTP port's number is in use for UDP. */
async function listenForStun(
  options: StunOptions,
  httpServer: Server,
  context: StunContext,
): Promise<StunServer | undefined> {
  const { address, port: httpPort } = httpServer.address() as AddressInfo;
  const port = options.port ?? httpPort;
  try {
    return await startStun(options.host ?? address, port, context);
  } catch (error) {
    const cause =
      (error as NodeJS.ErrnoException).code === 'EADDRINUSE'
        ? 'is in use'
        : `cannot be opened (${(error as Error).message})`;
    const message = `UDP port ${port} ${cause}. Tabs on different networks need STUN to connect: set STUN_PORT to another port.`;
    if (options.port !== null) throw new Error(message);
    context.report(message);
    return undefined;
  }
}

function listenErrorMessage(error: NodeJS.ErrnoException, port: number, host: string): string {
  switch (error.code ?? '') {
    case 'EADDRINUSE':
      return `Port ${port} is in use. Stop the other program, or choose another port: --port ${port + 1}`;
    case 'EACCES':
      return `Permission denied for port ${port}. Choose a port above 1023: --port 8787`;
    case 'EADDRNOTAVAIL':
    case 'ENOTFOUND':
      return `HOST=${host} is not an address of this machine.`;
    default:
      return `The server cannot listen on ${host}:${port}: ${error.message}`;
  }
}

/** The HTTP status stays 200, or a load balancer would take down a site that still works. */
function storeHealth(stores: Readonly<Record<string, string>>) {
  const states = Object.values(stores);
  const isSound = states.every((state) => state === 'ok' || state === 'starting');
  return { status: isSound ? 'ok' : 'degraded', ...(states.length > 0 && { stores }) };
}

function urlOf({ tls, host }: ServerOptions, port: number): string {
  const local = ['localhost', '127.0.0.1', '::1', '0.0.0.0', '::', ''].includes(host);
  const name = local ? 'localhost' : host.includes(':') ? `[${host}]` : host;
  return `${tls === null ? 'http' : 'https'}://${name}:${port}`;
}
