// The requests of the shards service, by name. Its contract describes each.
import { shardsContract } from '../protocol/contracts/shards.ts';
import { createClient } from './create-client.ts';

export const shardsClient = createClient(shardsContract, {
  listOffers: ['offers', 'query'],
  sendHeartbeat: ['heartbeats', 'update'],
  forwardHeartbeat: ['heartbeats', 'insert'],
  requestAdoption: ['leases', 'create'],
  forwardAdoption: ['leases', 'insert'],
  deliver: ['deliveries', 'create'],
  forwardDelivery: ['deliveries', 'insert'],
});
