// WebSocket for the browser adapters and PeerJS, injected by the build. Neither passes options, so
// certificates are looked up by host.
import { WebSocket as NodeWebSocket } from 'ws';

const certificates = new Map<string, string>();

export function trustCertificate(host: string, pem: string): void {
  certificates.set(host, pem);
}

export class WebSocket extends NodeWebSocket {
  constructor(url: string) {
    super(url, { ca: certificates.get(new URL(url).host) });
    // A browser reports a failed connection by closing it. In Node, an unhandled error event would
    // throw.
    this.on('error', () => undefined);
  }
}
