// Counts a page's WebRTC traffic in both directions from the browser's statistics, including packet
// headers. The browser's own connectivity checks (STUN) are not included.
import type { Page } from 'playwright';

/** IPv4 and UDP headers. */
const headerBytes = 28;

declare global {
  // oxlint-disable-next-line no-var -- a global can only be declared so
  var connectionsOfPage: RTCPeerConnection[];
}

/** Call before the page loads. */
export const trackWebRtcBytes = (page: Page): Promise<unknown> =>
  page.addInitScript(() => {
    globalThis.connectionsOfPage = [];
    globalThis.RTCPeerConnection = class extends RTCPeerConnection {
      constructor(configuration?: RTCConfiguration) {
        super(configuration);
        globalThis.connectionsOfPage.push(this);
      }
    };
  });

/** The bytes since the page loaded, on the connections that are still open. */
export const webRtcBytes = (page: Page): Promise<number> =>
  page.evaluate(async (headers) => {
    let bytes = 0;
    for (const connection of globalThis.connectionsOfPage) {
      if (connection.connectionState !== 'connected') continue;
      for (const one of (await connection.getStats()).values()) {
        if (one.type !== 'transport') continue;
        bytes +=
          one.bytesSent + one.bytesReceived + headers * (one.packetsSent + one.packetsReceived);
      }
    }
    return bytes;
  }, headerBytes);
