// WebRTC for the browser adapters and PeerJS. The build injects these in place of the globals, so
// the user's process keeps its own.
import type * as Native from 'node-datachannel/polyfill';
import { deferred } from '../../sdk/lib/deferred.ts';
import { respondingOverUdp } from '../udp-probe.ts';
import { nativeWebRtc } from './native-webrtc.ts';

// The library's handler of channel errors expects this global, and would otherwise crash the
// process.
globalThis.RTCError ??= nativeWebRtc?.RTCError as unknown as typeof RTCError;

/**
 * PeerJS opens a test connection with public servers when it loads, so only servers configured by a
 * site are allowed.
 */
const allowedUrls = new Set<string>();
let silentUrls: readonly string[] = [];
let probing: Promise<void> | undefined;
let bindAddress: string | undefined;

/** @throws Error for a server that the library cannot use */
export function allowIceServer({ urls }: RTCIceServer): void {
  for (const url of [urls].flat()) {
    if (!/^(?:stun|turn):/.test(url) || url.includes('transport=tcp'))
      throw new Error('Only STUN and TURN over UDP are supported.');
    // With such a server, the library would refuse to create any connection.
    if (url.includes('[')) throw new Error('IPv6 addresses are not supported; use a host name.');
    allowedUrls.add(url);
  }
}

/**
 * The library asks only one STUN server, at random. So later connections omit those that are silent
 * while another responds.
 */
export async function probeStunServers(servers: readonly RTCIceServer[] = []): Promise<void> {
  const urls = servers.flatMap((server) => server.urls).filter((url) => url.startsWith('stun:'));
  if (urls.length < 2) return;
  await (probing ??= respondingOverUdp(urls).then((responding) => {
    silentUrls = responding.length === 0 ? [] : urls.filter((url) => !responding.includes(url));
    probing = undefined;
  }));
}

/** The library omits the loopback address, which is the only address of an offline machine. */
export function useLoopback(): void {
  bindAddress = '127.0.0.1';
}

const isAllowed = ({ urls }: RTCIceServer): boolean =>
  [urls].flat().every((url) => allowedUrls.has(url));

function usableServers(servers: readonly RTCIceServer[] = []): RTCIceServer[] {
  return servers.flatMap(({ urls, username, credential }) =>
    [urls]
      .flat()
      .filter((url) => allowedUrls.has(url) && !silentUrls.includes(url))
      // The library pastes the credentials into a URL, and Lull's user names contain a colon.
      .map((url) => ({
        urls: [url],
        ...(username &&
          credential && {
            username: encodeURIComponent(username),
            credential: encodeURIComponent(credential),
          }),
      })),
  );
}

const adapted = (Base: typeof Native.RTCPeerConnection): typeof Base =>
  class extends Base {
    readonly #channels: RTCDataChannel[] = [];
    readonly #described = deferred<void>();

    constructor(config: RTCConfiguration = {}) {
      super({
        ...config,
        iceServers: usableServers(config.iceServers),
        ...(bindAddress && { bindAddress }),
      });
      // For the next connection, because this machine's network may have changed.
      void probeStunServers(config.iceServers?.filter(isAllowed));
    }

    override async setLocalDescription(description: RTCSessionDescriptionInit): Promise<void> {
      await super.setLocalDescription(description);
      setImmediate(this.#described.resolve);
    }

    /**
     * As in a browser, candidates follow the description. On Deno, the library's would overtake the
     * offer, and the other peer would drop them.
     */
    override dispatchEvent(event: Event): boolean {
      if (event.type !== 'icecandidate') return super.dispatchEvent(event);
      void this.#described.promise.then(() => super.dispatchEvent(event));
      return true;
    }

    override createDataChannel(label: string, options?: RTCDataChannelInit): Native.RTCDataChannel {
      const channel = super.createDataChannel(label, options);
      this.#channels.push(channel);
      return channel;
    }

    /**
     * The library does not close channels that have no id yet, and their callbacks would keep the
     * process alive.
     */
    override close(): void {
      for (const channel of this.#channels.splice(0))
        if (channel.readyState === 'connecting') channel.close();
      super.close();
    }

    /** The library calls a candidate's address `ip`. */
    override async getStats(): Promise<RTCStatsReport> {
      const report = (await super.getStats()) as ReadonlyMap<string, { readonly ip?: string }>;
      return new Map([...report].map(([id, entry]) => [id, { address: entry.ip, ...entry }]));
    }
  };

/** Undefined without the library, as in a browser without WebRTC. */
export const RTCPeerConnection = nativeWebRtc && adapted(nativeWebRtc.RTCPeerConnection);
export const RTCSessionDescription = nativeWebRtc?.RTCSessionDescription;
