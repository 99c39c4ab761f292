// Starts a kernel for a site in this process. It serves the messages of the /embed frame, so Node
// and embedding pages have one client.
import { LullError } from '../sdk/errors.ts';
import type { Channel } from './channel.ts';
import { iceUrlsOf, type OpenedSite } from './open-site.ts';
import { respondingOverUdp } from './udp-probe.ts';
import { checkSiteVersion } from './version.ts';

/** @throws LullError 'unreachable'; 'refused' if the site has another protocol */
export async function openChannel(
  opened: OpenedSite,
  identity: string,
  statementsFolder?: string,
): Promise<Channel> {
  checkSiteVersion(opened);
  const obstacle = opened.site.relay ? undefined : await obstacleToWebRtc(opened);
  if (obstacle !== undefined)
    throw new LullError(
      'unreachable',
      `${obstacle}, so this machine needs the site's relay, which is off. Ask its operator to set RELAY_GIB_PER_DAY above 0, or run "lull doctor ${opened.address.origin}".`,
    );
  const { startPeer } = await import('./peer/peer.ts');
  const { openPeerChannel } = await import('./peer/peer-channel.ts');
  return openPeerChannel(await startPeer({ ...opened, identity, statementsFolder }), identity);
}

async function obstacleToWebRtc(opened: OpenedSite): Promise<string | undefined> {
  if ((await import('./shims/native-webrtc.ts')).nativeWebRtc === undefined)
    return 'The WebRTC module node-datachannel does not load';
  // Unlike a browser, that module cannot reach a TURN server over TCP.
  if (opened.site.hasTurn && (await respondingOverUdp(await iceUrlsOf(opened))).length === 0)
    return "None of the site's STUN and TURN servers responds over UDP";
  return undefined;
}
