// A fault frame has no field for a subcode, so these messages stand for theirs on the wire. They
// are read here and nowhere else. Rewording one needs a new `wireVersion`.
import type { FaultSubcode } from '../../lib/outcome.ts';
import { trafficRefusals } from '../../lib/traffic-allowance.ts';
import {
  ledgerFullMessage,
  tooManyActiveJobsMessage,
  tooManyJobsMessage,
} from '../jobs/quota-messages.ts';
import { jobExpiredReason } from '../objects/retention.ts';

const subcodes = new Map<string, FaultSubcode>([
  [jobExpiredReason, 'job-expired'],
  [tooManyActiveJobsMessage, 'job-quota'],
  [tooManyJobsMessage, 'job-quota'],
  [ledgerFullMessage, 'job-quota'],
  ...Object.values(trafficRefusals).map((message) => [message, 'traffic-limit'] as const),
]);

export const subcodeOfMessage = (message: string): FaultSubcode | undefined =>
  subcodes.get(message);
