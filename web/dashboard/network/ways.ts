// Describes the routes of this tab's links, and gives advice when peers cannot be reached.
import type { LinkRoute, Obstacle } from '../../kernel/protocol/contracts/network.ts';

/** The route and traffic of one link. */
export interface Way {
  /** null until it is known. */
  readonly route: LinkRoute | null;
  readonly bytesIn: number;
  readonly bytesOut: number;
}

export interface Ways {
  /** By peer. */
  readonly links: ReadonlyMap<string, Way>;
  /** How many tabs of the group cannot be reached. */
  readonly unreached: number;
  readonly obstacle: Obstacle | null;
}

export const noWays: Ways = { links: new Map(), unreached: 0, obstacle: null };

export const routeWords: Readonly<Record<LinkRoute, string>> = {
  local: 'directly, on the local network',
  internet: 'directly, over the internet',
  relay: 'through a relay',
};

const elsewhere = 'Another network, such as a phone’s, may help.';
const advice: Readonly<Record<Obstacle, string>> = {
  'no-stun': 'This site can only connect tabs on the same local network. Its operator can fix that with a STUN server.',
  'no-udp': `This network seems to block UDP, which tabs use to connect. ${elsewhere} The site’s operator can fix this with a TURN server.`,
  'no-turn': `The routers in between block direct connections. ${elsewhere} The site’s operator can fix this with a TURN server.`,
  'turn-silent': `The routers in between block direct connections, and the site’s relay is not responding. ${elsewhere} The site’s operator should check its TURN server.`,
  'far-side': 'This tab’s connection is fine, so the problem is at the other end. Another network may help there.',
};

/** Why other tabs cannot be reached; '' if all can. */
export function unreachedSentence({ unreached, obstacle }: Pick<Ways, 'unreached' | 'obstacle'>): string {
  if (unreached === 0) return '';
  const there = unreached === 1 ? 'One more tab is here, but it' : `${unreached} more tabs are here, but they`;
  return `${there} cannot be reached. ${obstacle === null ? 'Lull keeps retrying.' : advice[obstacle]}`;
}
