// The requests of the resources service, by name. Its contract describes each.
import { resourcesContract } from '../protocol/contracts/resources.ts';
import { createClient } from './create-client.ts';

export const resourcesClient = createClient(resourcesContract, {
  getState: ['state', 'get'],
  setLimits: ['limits', 'update'],
  measureDisk: ['disk', 'update'],
  pause: ['pause', 'replace'],
  forceJob: ['anyway', 'replace'],
  setConsent: ['consent', 'replace'],
});
