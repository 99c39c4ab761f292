// The requests of the queue service, by name. Its contract describes each.
import { queueContract } from '../protocol/contracts/queue.ts';
import { createClient } from './create-client.ts';

export const queueClient = createClient(queueContract, {
  appendParts: ['records', 'create'],
  announceParts: ['records', 'insert'],
  listRecords: ['records', 'query'],
  pullLabels: ['records', 'lookup'],
  deleteRecord: ['records', 'delete'],
  acquireLock: ['locks', 'create'],
  renewLocks: ['locks', 'update'],
  releaseLocks: ['locks', 'delete'],
  announceRuns: ['runs', 'replace'],
  listRunners: ['runs', 'query'],
  recordCheckpoint: ['checkpoints', 'create'],
  storeCheckpoint: ['checkpoints', 'insert'],
  listCheckpoints: ['checkpoints', 'query'],
  findCheckpoints: ['checkpoints', 'lookup'],
  setLocalCheckpoint: ['localCheckpoints', 'replace'],
  listLocalCheckpoints: ['localCheckpoints', 'query'],
  getTrail: ['trails', 'query'],
  findTrail: ['trails', 'lookup'],
  claim: ['claims', 'create'],
  listClaims: ['claims', 'query'],
  endClaim: ['claims', 'delete'],
});
