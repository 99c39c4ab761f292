// The requests of the network service, by name. Its contract describes each.
import { networkContract } from '../protocol/contracts/network.ts';
import { createClient } from './create-client.ts';

export const networkClient = createClient(networkContract, {
  connect: ['links', 'insert'],
  disconnect: ['links', 'delete'],
  pinLinks: ['links', 'update'],
  pruneLinks: ['links', 'drop'],
  listLinks: ['links', 'query'],
  switchTransport: ['transport', 'replace'],
  listRoutes: ['routes', 'query'],
  getLinkActivity: ['transfers', 'query'],
  setGroup: ['group', 'replace'],
  canIntroduce: ['introductions', 'query'],
  introduce: ['introductions', 'create'],
});
