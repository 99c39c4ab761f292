// Contract of the abuse service: the operator's signed lists, and abuse reports to the operator.
import * as v from 'valibot';
import { accessListSchema } from '../operator/access-list.ts';
import { codePolicySchema } from '../operator/code-policy.ts';
import { contract, operation } from '../contract.ts';
import { gossipOperations, type Topic } from '../gossip.ts';
import { denyEntriesMax, denyListBytesMax } from '../limits.ts';
import {
  denyEntrySchema,
  reportReasonSchema,
  reportSchema,
  reportCharsMax,
  signedDenyListSchema,
} from '../operator/deny-list.ts';
import {
  amount,
  empty,
  identityIdSchema,
  jobIdSchema,
  listOf,
  natural,
  peerIdSchema,
  text,
} from '../schemas.ts';

/** A list that failed validation. */
const refusedListSchema = v.strictObject({
  /** The peer that sent it; null for the server. */
  by: v.nullable(peerIdSchema),
  why: text(200),
  /** By the local wall clock. */
  at: amount,
});
export type RefusedList = v.InferOutput<typeof refusedListSchema>;
export const refusedListsMax = 8;

const deniedSchema = v.strictObject({
  /**
   * Whose signature a list must have. null if the site has no operator: then nothing is denied, and
   * reports go nowhere.
   */
  operator: v.nullable(identityIdSchema),
  /** The version of the list in effect; 0 if there is none. */
  version: natural,
  /** By the operator's clock, in ms since 1970. */
  signedAt: amount,
  entries: listOf(denyEntrySchema, denyEntriesMax),
  /** Null until the operator has signed one: everyone may submit and host. */
  access: v.nullable(accessListSchema),
  /** null while the operator has signed none. */
  policy: v.nullable(codePolicySchema),
  /** Oldest first. */
  refused: listOf(refusedListSchema, refusedListsMax),
  /** Reports that could not be sent yet. */
  reportsWaiting: natural,
});
export type DeniedState = v.InferOutput<typeof deniedSchema>;

const listRecordSchema = v.strictObject({
  key: v.picklist(['list', 'access', 'policy']),
  signed: signedDenyListSchema,
});
export const listsTopic: Topic<v.InferOutput<typeof listRecordSchema>> = {
  service: 'abuse',
  record: listRecordSchema,
  payloadBytesMax: denyListBytesMax + 256,
};

export const abuseContract = contract({
  name: 'abuse',
  operations: {
    announceGossip: gossipOperations.announceGossip,
    pullGossip: gossipOperations.pullGossip,

    /** Fetches all lists from the server now: the operator has just changed one. */
    refreshLists: operation('lists/update', 'local', empty, empty),

    /**
     * Blocks the job in this tab (with `submitter`, all of that submitter's jobs), and reports it
     * to the operator as soon as the server can be reached. `sent` is false while the report is
     * queued, and `reason` says why. Faults: 'refused' if the site accepts no reports.
     */
    reportJob: operation(
      'reports/create',
      'local',
      v.strictObject({
        job: jobIdSchema,
        manifest: v.pick(reportSchema, ['name', 'submitter', 'codeHash']),
        reason: reportReasonSchema,
        words: text(reportCharsMax),
        submitter: v.boolean(),
      }),
      v.strictObject({ sent: v.boolean(), reason: text(300) }),
    ),
  },
  publishes: { denied: deniedSchema },
});
