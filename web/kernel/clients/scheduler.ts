// The requests of the scheduler service, by name. Its contract describes each.
import { schedulerContract } from '../protocol/contracts/scheduler.ts';
import { createClient } from './create-client.ts';

export const schedulerClient = createClient(schedulerContract, {
  queueFirstParts: ['jobs', 'submit'],
  listReceipts: ['receipts', 'query'],
  getState: ['state', 'get'],
  setTeam: ['team', 'replace'],
  allocate: ['allocations', 'update'],
  getTail: ['tails', 'get'],
  logDecision: ['decisions', 'insert'],
  listRunningItems: ['items', 'query'],
  moveItem: ['items', 'delete'],
  proposeMove: ['moves', 'lookup'],
  prepareMove: ['moves', 'update'],
  stopOrphan: ['orphans', 'delete'],
  listLocalStates: ['states', 'query'],
  handOverStates: ['states', 'submit'],
  getMemberStatus: ['standings', 'get'],
  collectJobStatus: ['standings', 'query'],
});
