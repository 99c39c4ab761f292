// Adapts what the frame of an older site sends. An installed package meets one through the browser
// fallback, and a page through its own copy of sdk.js.
import type { JobActivity } from '../../api/types.ts';
import type { SentJob } from './port-protocol.ts';
import { jobLifeMsDefault } from '../../../kernel/limits.ts';

/**
 * A frame that does not list its methods may lack these, and ends the connection if one is called.
 */
export const laterMethods: readonly string[] = [
  'analyze',
  'analyze-modules',
  'encodedInputs',
  'cells',
  'findApps',
  'findJobs',
  'encoded-completed',
  'transient',
  'omit-ids',
  'delete',
  'acknowledge',
  'release',
  'deleteFile',
  'isSoleCopy',
  'storage',
  'extend',
  'item-pieces',
  'timing',
  'withdraw',
  'findPeers',
  'services',
  'request',
  'serve',
  'removeService',
  'results-input',
  'attach',
  'roster',
];

/** Such a site sends only a message. Node must recognise an audit, or it would never start one. */
const activityOf = (message: string): JobActivity =>
  message.startsWith('The results are waiting for their audit')
    ? { kind: 'waiting', cause: 'audit' }
    : { kind: 'unknown', message };

const kindOfNote = (note: string) => (/^The job expire[sd] /.test(note) ? 'expiry' : 'input');

export const withLaterFields = (
  sent: Omit<SentJob, 'activity' | 'notes' | 'noteKinds' | 'expiresAt'> & Partial<SentJob>,
): SentJob => ({
  notes: [],
  noteKinds: (sent.notes ?? []).map(kindOfNote),
  // Such a site does not say if the submitter chose another.
  expiresAt: sent.createdAt + jobLifeMsDefault,
  activity: sent.activity ?? activityOf(sent.reason),
  ...sent,
  // Nor does it check the copies of a finished job.
  ...(sent.expiresAt === undefined && sent.state === 'done' && { closable: true }),
});
