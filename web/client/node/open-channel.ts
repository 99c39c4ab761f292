// Starts a kernel for a site: in this process if possible, otherwise the site's own in a headless
// browser.
//
// Both serve the messages of the /embed frame, so one client works with either.
import { LullError, messageOf } from '../sdk/errors.ts';
import type { Channel } from './channel.ts';
import type { Environment } from './folders.ts';
import { iceUrlsOf, type OpenedSite } from './open-site.ts';
import { isReachableOverUdp } from './udp-probe.ts';
import { checkSiteVersion } from './version.ts';

/** @throws LullError 'unreachable'; 'refused' if the site has another protocol */
export async function openChannel(
  opened: OpenedSite,
  identity: string,
  env: Environment,
  statementsFolder?: string,
): Promise<Channel> {
  checkSiteVersion(opened);
  const fallbackReason = await browserFallbackReason(opened, env);
  if (fallbackReason === undefined) {
    const { startPeer } = await import('./peer/peer.ts');
    const { openPeerChannel } = await import('./peer/peer-channel.ts');
    return openPeerChannel(await startPeer({ ...opened, identity, statementsFolder }), identity);
  }
  if (env['LULL_DEBUG'])
    console.error(`lull: ${fallbackReason}, so Lull is falling back to a browser.`);
  const { openBrowserChannel } = await import('./chromium/browser-channel.ts').catch(
    (error: unknown) => {
      const advice = `"lull doctor ${opened.address.origin}" names the remedy`;
      throw new LullError('unreachable', `${fallbackReason}: ${advice}. ${messageOf(error)}`);
    },
  );
  return openBrowserChannel(opened.address, identity, fallbackReason);
}

async function browserFallbackReason(
  opened: OpenedSite,
  env: Environment,
): Promise<string | undefined> {
  if (env['LULL_PEER'] === 'browser') return 'LULL_PEER is set';
  // All that a browser adds is WebRTC, with TURN over TCP, which the server's own relay replaces.
  if (opened.site.relay) return undefined;
  if ((await import('./shims/native-webrtc.ts')).nativeWebRtc === undefined)
    return 'node-datachannel does not load on this machine';
  if (opened.site.hasTurn && !(await isReachableOverUdp(await iceUrlsOf(opened))))
    return 'UDP is blocked';
  return undefined;
}
