// The requests of the membership service, by name. Its contract describes each.
import { membershipContract } from '../protocol/contracts/membership.ts';
import { createClient } from './create-client.ts';

export const membershipClient = createClient(membershipContract, {
  probe: ['probes', 'query'],
  probeIndirectly: ['probes', 'lookup'],
  getView: ['members', 'query'],
  awaitContacts: ['members', 'lookup'],
  leave: ['members', 'delete'],
  countUnreached: ['unreached', 'query'],
  setPresence: ['presence', 'replace'],
  setOffer: ['offer', 'replace'],
});
