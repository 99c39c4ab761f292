// The requests of the durability service, by name. Its contract describes each.
import { durabilityContract } from '../protocol/contracts/durability.ts';
import { createClient } from './create-client.ts';

export const durabilityClient = createClient(durabilityContract, {
  ensureCopies: ['copies', 'create'],
  getJobStatus: ['copies', 'get'],
  handOverSoleCopies: ['handover', 'create'],
});
