// The requests of the tracker service, by name. Its contract describes each.
import { trackerContract } from '../protocol/contracts/tracker.ts';
import { createClient } from './create-client.ts';

export const trackerClient = createClient(trackerContract, {
  announceKeys: ['keys', 'replace'],
  findGroups: ['groups', 'lookup'],
  getContacts: ['contacts', 'get'],
  setDemand: ['demand', 'replace'],
  subscribeToDemand: ['demand', 'update'],
  setWakeKeys: ['dormant', 'replace'],
  wakeTabs: ['dormant', 'lookup'],
  getCensus: ['census', 'get'],
  getTotals: ['totals', 'get'],
  getListing: ['listing', 'query'],
  sendReport: ['listing', 'update'],
  getGroupStatus: ['status', 'get'],
});
