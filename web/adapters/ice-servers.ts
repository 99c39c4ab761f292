// The STUN and TURN servers for new connections. TURN credentials expire, so they are renewed before a dial.
import * as v from 'valibot';
import { atMost } from '../kernel/lib/at-most.ts';
import type { Clock, Platform } from '../kernel/platform.ts';
import type { SiteAccess } from './site-access.ts';

/** How long a dial waits for new credentials. Without them, every route but the relay still works. */
const waitMsMax = 2_000;
/** The retry delay after the server could not be reached. */
const askAgainMs = 10_000;

const turnSchema = v.nullable(
  v.object({ urls: v.array(v.string()), username: v.string(), credential: v.string(), seconds: v.pipe(v.number(), v.minValue(1)) }),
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
  #askAt = -Infinity;
  #asking: Promise<void> | undefined;

  constructor(private readonly options: IceServersOptions) {
    this.#fixed = this.#usable(options.fixed);
    // Prefetched while the tab discovers peers.
    void this.ready();
  }

  /** The current servers. The site's TURN server is included only with `relay`, because it holds ports open for the lifetime of the link, even if unused. */
  list(relay: boolean): RTCIceServer[] {
    return relay ? [...this.#fixed, ...this.#turn] : [...this.#fixed];
  }

  /** Await this before a dial. Resolves once `list` has valid credentials, or fetching them has timed out. Never rejects. */
  async ready(): Promise<void> {
    const { clock, turn } = this.options;
    if (!turn || (this.#asking === undefined && clock.now() < this.#askAt)) return;
    this.#asking ??= this.#renew().finally(() => (this.#asking = undefined));
    await atMost(clock, waitMsMax, this.#asking);
  }

  async #renew(): Promise<void> {
    const { clock, report, ask = (path, init) => fetch(path, init) } = this.options;
    const askedAt = clock.now();
    this.#askAt = askedAt + askAgainMs;
    try {
      const answer = await ask('/turn.json', { cache: 'no-store', signal: AbortSignal.timeout(askAgainMs) });
      const given = v.parse(turnSchema, await answer.json());
      if (given === null) return;
      const { urls, username, credential, seconds } = given;
      this.#turn = this.#usable([{ urls, username, credential }]);
      this.#askAt = askedAt + seconds * 500;
    } catch (error) {
      report('info', 'Could not renew the TURN credentials', error);
    }
  }

  /** Drops the URLs that the browser rejects: a single one would make every connection fail. */
  #usable(servers: readonly RTCIceServer[]): RTCIceServer[] {
    const { tryOut = tryInBrowser, report } = this.options;
    return servers.flatMap((server) => {
      const urls = [server.urls].flat().filter((url) => {
        try {
          tryOut({ ...server, urls: url });
          return true;
        } catch (error) {
          report('warning', `Ignoring the site’s ICE server ${url}: this browser rejects it.`, error);
          return false;
        }
      });
      return urls.length === 0 ? [] : [{ ...server, urls }];
    });
  }
}

const tryInBrowser = (server: RTCIceServer): void => {
  // Without WebRTC there are no connections anyway.
  if (typeof RTCPeerConnection !== 'undefined') new RTCPeerConnection({ iceServers: [server] }).close();
};
