// Checks the site's STUN and TURN servers, from their responses over UDP.
import type { UdpProbe } from '../udp-probe.ts';
import { failed, passed, skipped, warning, type Finding } from './finding.ts';
import { isLoopback, type SiteFacts } from './inspect-site.ts';

const useOutsideStun =
  'If the host passes no UDP, set STUN_PORT=off and name an outside STUN server in ICE_SERVERS.';

const urlsOf = (probes: readonly UdpProbe[]) => probes.map(({ url }) => url).join(', ');

export function checkStun({ address, site, udp }: SiteFacts): Finding {
  const probes = udp.filter(({ url }) => url.startsWith('stun:'));
  const silent = probes.filter(({ responds }) => !responds);
  const [problem, consequence] =
    site.relay || site.hasTurn
      ? [warning, 'most traffic between networks is relayed']
      : [failed, 'tabs on different networks cannot connect'];
  if (probes.length === 0) {
    if (site.iceServers.flatMap(({ urls }) => urls).some((url) => url.startsWith('stun')))
      return skipped('Only servers on UDP and IPv4 can be checked.');
    return isLoopback(address)
      ? skipped('Not needed on this machine.')
      : problem(
          `The site has no STUN server, so ${consequence}.`,
          `Set STUN_PORT to an open UDP port. ${useOutsideStun}`,
        );
  }
  if (silent.length === 0) return passed(`A response came from ${urlsOf(probes)}.`);
  const remedy = `Open that UDP port, unless it is your own network that blocks UDP. ${useOutsideStun}`;
  return silent.length < probes.length
    ? warning(`No response came from ${urlsOf(silent)}, but others responded.`, remedy)
    : problem(`No response came from ${urlsOf(silent)}, so ${consequence}.`, remedy);
}

/** A binding request needs no credentials, so those are not checked. */
export function checkTurn({ udp }: SiteFacts): Finding {
  const probes = udp.filter(({ url }) => url.startsWith('turn:'));
  if (probes.length === 0) return skipped('Only servers on UDP and IPv4 can be checked.');
  const silent = probes.filter(({ responds }) => !responds);
  return silent.length === 0
    ? passed(`A response came from ${urlsOf(probes)}.`)
    : warning(
        `No response came from ${urlsOf(silent)} over UDP.`,
        'Start the TURN server and open its ports, unless it is your own network that blocks UDP.',
      );
}
