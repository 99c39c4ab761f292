// The requests of the names service, by name. Its contract describes each.
import { namesContract } from '../protocol/contracts/names.ts';
import { createClient } from './create-client.ts';

export const namesClient = createClient(namesContract, {
  setOwnName: ['own', 'replace'],
  recordNames: ['known', 'update'],
  listNames: ['known', 'query'],
});
