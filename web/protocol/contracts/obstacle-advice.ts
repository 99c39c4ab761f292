// What a user can do about peers that cannot be reached, for the Network page and for waiting jobs.
import type { Obstacle } from './network.ts';

const tryAnotherNetwork = 'Another network, such as a phone’s, may help.';
export const obstacleAdvice: Readonly<Record<Obstacle, string>> = {
  'no-stun':
    'This site can only connect tabs on the same local network. Its operator can fix that with its relay or with a STUN server.',
  'no-udp': `This network seems to block UDP, which tabs use to connect. ${tryAnotherNetwork} The site’s operator can fix this with its relay or with a TURN server.`,
  'no-turn': `The routers in between block direct connections. ${tryAnotherNetwork} The site’s operator can fix this with its relay or with a TURN server.`,
  'turn-silent': `The routers in between block direct connections, and the site’s TURN server is not responding. ${tryAnotherNetwork} The site’s operator should check it.`,
  'relay-quota': `There is no direct route, and the site’s relay has used up its quota for now. ${tryAnotherNetwork} The site’s operator can raise the quota.`,
  'far-side':
    'This tab’s connection is fine, so the problem is at the other end. Another network may help there.',
};
