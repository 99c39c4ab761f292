// The requests of the apps service, by name. Its contract describes each.
import { appsContract } from '../protocol/contracts/apps.ts';
import { createClient } from './create-client.ts';

export const appsClient = createClient(appsContract, {
  createApp: ['apps', 'create'],
  deleteApp: ['apps', 'delete'],
  restartApp: ['apps', 'replace'],
  recruitKeeper: ['apps', 'query'],
  announceApp: ['apps', 'update'],
  getAnnouncement: ['apps', 'get'],
  findManifest: ['apps', 'lookup'],
  getCertificate: ['certificates', 'get'],
  storeCertificate: ['certificates', 'update'],
  findOwnApps: ['owned', 'lookup'],
  listCallerApps: ['owned', 'query'],
  reviseApp: ['revisions', 'create'],
  proposeRevision: ['revisions', 'submit'],
  moveApp: ['moves', 'create'],
  transferLeadership: ['moves', 'submit'],
  stepDown: ['moves', 'delete'],
  listReplicas: ['copies', 'query'],
  awaitReplica: ['copies', 'get'],
  getStateHash: ['copies', 'lookup'],
  resetReplica: ['copies', 'replace'],
  callApp: ['calls', 'create'],
  submitCalls: ['calls', 'submit'],
  getUsage: ['usage', 'get'],
  getUsageAtPrimary: ['usage', 'query'],
  getLogStatus: ['log', 'query'],
  getLineage: ['forks', 'get'],
});
