// Throttles a page's traffic, including WebRTC, like a home connection.
import type { Page } from 'playwright';
import { trackWebRtcBytes } from './webrtc-bytes.ts';
import type { Profile } from './profile.ts';

/** Half a second of buffer. Further packets are dropped, as in a home router. */
const queuedPacketsOf = ({ bytesPerSecond }: ConnectionSpeed) => Math.floor(bytesPerSecond / 2_200);

export interface ConnectionSpeed {
  /** One way. */
  readonly latencyMs: number;
  /** Each way. */
  readonly bytesPerSecond: number;
}

/** Opens `url` in a tab that is throttled from its first byte. `webRtcBytes` counts its traffic. */
export async function openThrottledTab(
  profile: Profile,
  line: ConnectionSpeed,
  url: string,
): Promise<Page> {
  // The page that profile.tab will use.
  const page =
    profile.context.pages().find((open) => open.url() === 'about:blank') ??
    (await profile.context.newPage());
  await trackWebRtcBytes(page);
  const devtools = await profile.context.newCDPSession(page);
  await devtools.send('Network.enable');
  await devtools.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: line.latencyMs,
    downloadThroughput: line.bytesPerSecond,
    uploadThroughput: line.bytesPerSecond,
    packetQueueLength: queuedPacketsOf(line),
  });
  return profile.tab(url);
}
