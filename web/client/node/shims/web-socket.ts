// WebSocket for the browser adapters and PeerJS, injected by the build. Neither passes options, so
// they are looked up by host.
import { WebSocket as NodeWebSocket, type ClientOptions } from 'ws';
import { tunnelAgent } from '../../../../signaling/http/outbound-proxy.ts';
import { trustOptions, type SiteAddress } from '../site.ts';

const optionsByHost = new Map<string, ClientOptions>();

export async function socketOptionsOf(address: SiteAddress): Promise<ClientOptions> {
  return { ...trustOptions(address), agent: address.proxy && (await tunnelAgent(address.proxy)) };
}

export async function configureWebSockets(address: SiteAddress): Promise<void> {
  optionsByHost.set(new URL(address.origin).host, await socketOptionsOf(address));
}

export class WebSocket extends NodeWebSocket {
  constructor(url: string) {
    super(url, optionsByHost.get(new URL(url).host));
    // A browser reports a failed connection by closing it. In Node, an unhandled error event would
    // throw.
    this.on('error', () => undefined);
  }
}
