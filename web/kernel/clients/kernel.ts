// The requests of the kernel's own service, by name. Its contract describes each.
import { kernelContract } from '../protocol/contracts/kernel.ts';
import { createClient } from './create-client.ts';

export const kernelClient = createClient(kernelContract, {
  listServices: ['services', 'query'],
  registerService: ['services', 'create'],
  removeService: ['services', 'delete'],
  requestAsUser: ['requests', 'submit'],
});
