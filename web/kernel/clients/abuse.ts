// The requests of the abuse service, by name. Its contract describes each.
import { abuseContract } from '../protocol/contracts/abuse.ts';
import { createClient } from './create-client.ts';

export const abuseClient = createClient(abuseContract, {
  refreshLists: ['lists', 'update'],
  reportJob: ['reports', 'create'],
});
