// Describes the routes of this tab's links, and gives advice when peers cannot be reached.
import type { LinkRoute } from '../../protocol/contracts/network.ts';
import { obstacleAdvice } from '../../protocol/contracts/obstacle-advice.ts';
import type { Connectivity } from '../sources/network-source.ts';

export const emptyConnectivity: Connectivity = { links: new Map(), unreached: 0, obstacle: null };

export const routeLabels: Readonly<Record<LinkRoute, string>> = {
  local: 'directly, on the local network',
  internet: 'directly, over the internet',
  relay: 'through a TURN server',
  server: 'encrypted, through this site’s relay',
};

/** Why other tabs cannot be reached; '' if all can. */
export function formatUnreachable({
  unreached,
  obstacle,
}: Pick<Connectivity, 'unreached' | 'obstacle'>): string {
  if (unreached === 0) return '';
  const subject =
    unreached === 1 ? 'One more tab is here, but it' : `${unreached} more tabs are here, but they`;
  return `${subject} cannot be reached. ${obstacle === null ? 'Lull keeps retrying.' : obstacleAdvice[obstacle]}`;
}
