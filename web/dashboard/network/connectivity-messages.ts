// Describes the routes of this tab's links, and gives advice when peers cannot be reached.
import type { LinkRoute, Obstacle } from '../../kernel/protocol/contracts/network.ts';
import type { Connectivity } from '../sources/network-source.ts';

export const emptyConnectivity: Connectivity = { links: new Map(), unreached: 0, obstacle: null };

export const routeLabels: Readonly<Record<LinkRoute, string>> = {
  local: 'directly, on the local network',
  internet: 'directly, over the internet',
  relay: 'through a TURN server',
  server: 'encrypted, through this site’s relay',
};

const tryAnotherNetwork = 'Another network, such as a phone’s, may help.';
const advice: Readonly<Record<Obstacle, string>> = {
  'no-stun':
    'This site can only connect tabs on the same local network. Its operator can fix that with its relay or with a STUN server.',
  'no-udp': `This network seems to block UDP, which tabs use to connect. ${tryAnotherNetwork} The site’s operator can fix this with its relay or with a TURN server.`,
  'no-turn': `The routers in between block direct connections. ${tryAnotherNetwork} The site’s operator can fix this with its relay or with a TURN server.`,
  'turn-silent': `The routers in between block direct connections, and the site’s TURN server is not responding. ${tryAnotherNetwork} The site’s operator should check it.`,
  'relay-quota': `There is no direct route, and the site’s relay has used up its quota until midnight UTC. ${tryAnotherNetwork} The site’s operator can raise the quota.`,
  'far-side':
    'This tab’s connection is fine, so the problem is at the other end. Another network may help there.',
};

/** Why other tabs cannot be reached; '' if all can. */
export function formatUnreachable({
  unreached,
  obstacle,
}: Pick<Connectivity, 'unreached' | 'obstacle'>): string {
  if (unreached === 0) return '';
  const subject =
    unreached === 1 ? 'One more tab is here, but it' : `${unreached} more tabs are here, but they`;
  return `${subject} cannot be reached. ${obstacle === null ? 'Lull keeps retrying.' : advice[obstacle]}`;
}
