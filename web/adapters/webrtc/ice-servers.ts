// The STUN and TURN servers for new connections. TURN credentials expire, so they are renewed
// before a dial.
import * as v from 'valibot';
import { waitAtMost } from '../../lib/async/wait-at-most.ts';
import type { Clock, Platform } from '../../platform/ports.ts';
import type { SiteAccess } from '../server/site-access.ts';

/**
 * How long a dial waits for new credentials. Without them, every route but the relay still works.
 */
const waitMsMax = 2_000;
/** The retry delay after the server could not be reached. */
const retryMs = 10_000;

const turnSchema = v.nullable(
  v.object({
    urls: v.array(v.string()),
    username: v.string(),
    credential: v.string(),
    seconds: v.pipe(v.number(), v.minValue(1)),
  }),
);

export interface IceServersOptions {
  readonly clock: Clock;
  /** Servers that never change. */
  readonly fixed: readonly RTCIceServer[];
  /** Whether the site has a TURN server, with credentials under /turn.json. */
  readonly turn: boolean;
  readonly report: Platform['report'];
  /** The page's own fetch, or a test's. */
  readonly ask?: SiteAccess['fetch'];
  /** Throws if the browser does not accept the server. */
  readonly tryOut?: (server: RTCIceServer) => void;
}

export class IceServers {
  readonly #fixed: readonly RTCIceServer[];
  #turn: readonly RTCIceServer[] = [];
  #renewAt = -Infinity;
  #renewing: Promise<void> | undefined;

  constructor(private readonly options: IceServersOptions) {
    this.#fixed = this.#usable(options.fixed);
    // Prefetched while the tab discovers peers.
    void this.ready();
  }

  /**
   * The current servers. The site's TURN server is included only with `relay`, because it holds
   * ports open for the lifetime of the link, even if unused.
   */
  list(relay: boolean): RTCIceServer[] {
    return relay ? [...this.#fixed, ...this.#turn] : [...this.#fixed];
  }

  /**
   * Await this before a dial. Resolves once `list` has valid credentials, or fetching them has
   * timed out. Never rejects.
   */
  async ready(): Promise<void> {
    const { clock, turn } = this.options;
    if (!turn || (this.#renewing === undefined && clock.now() < this.#renewAt)) return;
    this.#renewing ??= this.#renew().finally(() => (this.#renewing = undefined));
    await waitAtMost(clock, waitMsMax, this.#renewing);
  }

  async #renew(): Promise<void> {
    const { clock, report, ask = (path, init) => fetch(path, init) } = this.options;
    const requestedAt = clock.now();
    this.#renewAt = requestedAt + retryMs;
    try {
      const response = await ask('/turn.json', {
        cache: 'no-store',
        signal: AbortSignal.timeout(retryMs),
      });
      const credentials = v.parse(turnSchema, await response.json());
      if (credentials === null) return;
      const { urls, username, credential, seconds } = credentials;
      this.#turn = this.#usable([{ urls, username, credential }]);
      this.#renewAt = requestedAt + seconds * 500;
    } catch (error) {
      report('info', 'Could not renew the TURN credentials', error);
    }
  }

  /** Drops the URLs that the browser rejects: a single one would make every connection fail. */
  #usable(servers: readonly RTCIceServer[]): RTCIceServer[] {
    const { tryOut = validateInBrowser, report } = this.options;
    return servers.flatMap((server) => {
      const urls = [server.urls].flat().filter((url) => {
        try {
          tryOut({ ...server, urls: url });
          return true;
        } catch (error) {
          report(
            'warning',
            `Ignoring the site’s ICE server ${url}: this browser rejects it.`,
            error,
          );
          return false;
        }
      });
      return urls.length === 0 ? [] : [{ ...server, urls }];
    });
  }
}

const validateInBrowser = (server: RTCIceServer): void => {
  // Without WebRTC there are no connections anyway.
  if (typeof RTCPeerConnection !== 'undefined')
    new RTCPeerConnection({ iceServers: [server] }).close();
};
