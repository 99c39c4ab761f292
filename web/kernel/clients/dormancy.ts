// The requests of the dormancy service, by name. Its contract describes each.
import { dormancyContract } from '../protocol/contracts/dormancy.ts';
import { createClient } from './create-client.ts';

export const dormancyClient = createClient(dormancyContract, {
  renewLease: ['lease', 'update'],
  wakeTabs: ['wakes', 'create'],
});
