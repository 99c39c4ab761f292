// Starts a kernel for a site: in this process if possible, otherwise the site's own in a headless
// browser.
//
// Both serve the messages of the /embed frame, so one client works with either.
import { protocolVersion } from '../../kernel/limits.ts';
import type { Channel } from './channel.ts';
import type { Environment } from './folders.ts';
import { iceUrlsOf, type OpenedSite } from './open-site.ts';
import { isReachableOverUdp } from './udp-probe.ts';

/** @throws LullError 'unreachable' */
export async function openChannel(
  opened: OpenedSite,
  identity: string,
  env: Environment,
): Promise<Channel> {
  let fallbackReason = await browserFallbackReason(opened, env);
  if (fallbackReason === undefined) {
    const native = await import('./peer/peer.ts').catch(() => undefined);
    if (native !== undefined) {
      const { openPeerChannel } = await import('./peer/peer-channel.ts');
      return openPeerChannel(await native.startPeer({ ...opened, identity }), identity);
    }
    fallbackReason = 'node-datachannel does not load on this machine';
  }
  if (env['LULL_DEBUG'])
    console.error(`lull: ${fallbackReason}, so Lull is falling back to a browser.`);
  return (await import('./chromium/browser-channel.ts')).openBrowserChannel(
    opened.address,
    identity,
    fallbackReason,
  );
}

async function browserFallbackReason(
  opened: OpenedSite,
  env: Environment,
): Promise<string | undefined> {
  if (env['LULL_PEER'] === 'browser') return 'LULL_PEER is set';
  if (opened.site.protocol !== protocolVersion) return 'The site runs another version of Lull';
  // All that a browser adds is TURN over TCP, which the server's own relay makes unnecessary.
  const { hasTurn, relay } = opened.site;
  if (hasTurn && !relay && !(await isReachableOverUdp(await iceUrlsOf(opened))))
    return 'UDP is blocked';
  return undefined;
}
