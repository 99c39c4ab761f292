// The requests of the usage service, by name. Its contract describes each.
import { usageContract } from '../protocol/contracts/usage.ts';
import { createClient } from './create-client.ts';

export const usageClient = createClient(usageContract, {
  listStatements: ['statements', 'query'],
  signBundles: ['statements', 'update'],
  settleJob: ['statements', 'submit'],
  listRecords: ['records', 'query'],
  getRecords: ['records', 'get'],
  listUsedFiles: ['files', 'query'],
  getContributions: ['contributions', 'get'],
  listTeamContributions: ['teams', 'query'],
  listJobFindings: ['findings', 'query'],
  listAppFindings: ['findings', 'get'],
});
