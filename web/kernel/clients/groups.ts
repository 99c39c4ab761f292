// The requests of the groups service, by name. Its contract describes each.
import { groupsContract } from '../protocol/contracts/groups.ts';
import { createClient } from './create-client.ts';

export const groupsClient = createClient(groupsContract, {
  contactBridge: ['bridges', 'query'],
  reportNeighbours: ['neighbours', 'insert'],
  getView: ['neighbours', 'query'],
});
