// Passes the packages of npm and PyPI on to the site's own pages, and decides who may have them.
import type { IncomingMessage, ServerResponse } from 'node:http';
import {
  registryHeader,
  routeOf,
  type Refusal,
} from '../../web/data/packages/registry-protocol.ts';
import { isLoopbackHostname } from '../../web/lib/is-loopback-hostname.ts';
import { forwardedFor, requestAddress } from '../client-address.ts';
import { longPoll, sendFile, sendJson } from '../http/package-responses.ts';
import { DownloadError } from '../http/upstream.ts';
import type { ServerLimits } from '../limits.ts';
import { RegistryCache, type Wanted } from './registry-cache.ts';
import { RegistryQuota } from './registry-quota.ts';
import type { RegistrySettings } from './registry-settings.ts';

interface RegistryServerOptions {
  readonly settings: RegistrySettings | undefined;
  /** Whose requests arrive here. A private site has turned outsiders away before. */
  readonly audience: 'loopback' | 'members' | 'public';
  readonly proxyHops: number;
  readonly limits: ServerLimits;
  readonly nowMs: () => number;
  readonly report: (message: string) => void;
}

const statuses: Readonly<Record<Refusal['code'], number>> = {
  downloading: 503,
  off: 404,
  forbidden: 403,
  'rate-limited': 429,
  'bad-name': 400,
  'not-found': 404,
  // Some CDNs replace the body of a 502 with a page of their own.
  'too-large': 424,
  'wrong-hash': 424,
  unreachable: 424,
  'bad-registry': 424,
};

const quotaError = () =>
  new DownloadError('rate-limited', "the site's quota for packages is used up");

export class RegistryServer {
  readonly #cache: RegistryCache | undefined;
  readonly #quota: RegistryQuota | undefined;

  constructor(private readonly options: RegistryServerOptions) {
    const { settings, audience, limits, nowMs, report } = options;
    // A proxy that the settings do not mention may have made a site on loopback public.
    const isPublic = audience !== 'members' && settings?.servesPublic === true;
    if (settings === undefined || (audience === 'public' && !isPublic)) return;
    const packageBytesMax = isPublic ? limits.registryPublicBytesMax : limits.packageBytesMax;
    this.#cache = new RegistryCache(settings, { ...limits, packageBytesMax }, report);
    if (isPublic) this.#quota = new RegistryQuota(limits, nowMs);
  }

  handle(path: string, request: IncomingMessage, response: ServerResponse): void {
    // A shared cache must not give a member's response to an outsider.
    response.setHeader('Cache-Control', 'no-store');
    response.setHeader('Content-Disposition', 'attachment');
    this.#respond(path, request, response).catch((error: unknown) => {
      if (!(error instanceof DownloadError)) return void response.destroy();
      const refusal: Refusal = { code: error.code, problem: error.message };
      sendJson(response, statuses[error.code], refusal);
    });
  }

  close(): void {
    this.#cache?.close();
  }

  async #respond(path: string, request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { settings, audience, proxyHops } = this.options;
    const [cache, quota] = [this.#cache, this.#quota];
    if (request.headers[registryHeader.toLowerCase()] === undefined)
      throw new DownloadError('forbidden', 'the site passes packages on only to its own pages');
    const route = routeOf(path);
    if (route === undefined) throw new DownloadError('bad-name', 'the name is not valid');
    const address = settings?.[route.registry];
    const isLocalOnly = audience === 'loopback' && quota === undefined;
    if (cache === undefined || !address || (isLocalOnly && !isLocal(request)))
      throw new DownloadError('off', 'the registry is off');
    const visitor = requestAddress(request, proxyHops);
    if (quota?.admits(visitor) === false) throw quotaError();
    // Each step checks the quota again, because many requests may have been admitted at once.
    const charge = (bytes: number) => {
      if (quota?.hasBytesFor(visitor) === false) throw quotaError();
      quota?.charge(visitor, bytes);
    };
    const wanted: Wanted = { ...route, address, charge };
    if (route.file === undefined) {
      const { metadata } = await this.#awhile(cache.listing(wanted));
      charge(JSON.stringify(metadata).length);
      return sendJson(response, 200, metadata);
    }
    await sendFile(await this.#awhile(cache.file(wanted, route.file)), request, response);
  }

  async #awhile<T>(download: Promise<T>): Promise<T> {
    const result = await longPoll(download, this.options.limits.packageWaitMs);
    if (result === undefined) throw new DownloadError('downloading', 'the download is under way');
    return result;
  }
}

/** False behind a proxy, and for another site's page that has rebound its name to this machine. */
const isLocal = (request: IncomingMessage): boolean =>
  isLoopbackHostname((request.headers.host ?? '').replace(/:\d+$/, '')) &&
  forwardedFor(request).length === 0;
