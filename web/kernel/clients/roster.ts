// The requests of the roster service, by name. Its contract describes each.
import { rosterContract } from '../protocol/contracts/roster.ts';
import { createClient } from './create-client.ts';

export const rosterClient = createClient(rosterContract, {
  listMachines: ['machines', 'query'],
  getTotals: ['totals', 'get'],
});
