// The requests of the executor service, by name. Its contract describes each.
import { executorContract } from '../protocol/contracts/executor.ts';
import { createClient } from './create-client.ts';

export const executorClient = createClient(executorContract, {
  run: ['runs', 'submit'],
  listRuns: ['runs', 'query'],
  getItemTime: ['itemTime', 'get'],
  truncateRun: ['runs', 'update'],
  skipItems: ['skips', 'update'],
  stopRuns: ['runs', 'delete'],
  leaseCore: ['cores', 'create'],
  releaseCore: ['cores', 'delete'],
  reserveMemory: ['reservations', 'replace'],
  takeFinishedResults: ['finished', 'delete'],
  getItemState: ['states', 'get'],
  mergeItemState: ['states', 'update'],
  prefetchState: ['states', 'create'],
  getEngineTicket: ['engines', 'lookup'],
  fetchEngineSegment: ['engines', 'get'],
  evaluate: ['evaluations', 'submit'],
  stopLocalRun: ['evaluations', 'delete'],
  runTrial: ['trials', 'submit'],
  getTrialProgress: ['trials', 'get'],
});
