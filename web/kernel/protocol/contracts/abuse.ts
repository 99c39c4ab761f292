// What the site's operator has denied, and what this person reports to the operator.
import * as v from 'valibot';
import { accessListSchema } from '../access-list.ts';
import { codePolicySchema } from '../code-policy.ts';
import { contract, operation } from '../contract.ts';
import { denyEntriesMax } from '../../limits.ts';
import { denyEntrySchema, reportReasonSchema, reportSchema, reportWordsMax, signedDenyListSchema } from '../deny-list.ts';
import { amount, empty, identityIdSchema, jobIdSchema, listOf, natural, peerIdSchema, positive, text } from '../schemas.ts';

/** A list that was refused. */
export const refusedListSchema = v.strictObject({
  /** Who gave it; null if the server did. */
  by: v.nullable(peerIdSchema),
  why: text(200),
  /** By the wall clock here. */
  at: amount,
});
export type RefusedList = v.InferOutput<typeof refusedListSchema>;
export const refusedListsMax = 8;

export const deniedSchema = v.strictObject({
  /** Whose signature a list must have. null if the site has no operator: then nothing is denied, and reports go nowhere. */
  operator: v.nullable(identityIdSchema),
  /** The version of the list that counts here; 0 if there is none. */
  version: natural,
  /** By the operator's clock, in ms since 1970. */
  signedAt: amount,
  entries: listOf(denyEntrySchema, denyEntriesMax),
  /** null while the operator has signed none: everybody may submit and host. */
  access: v.nullable(accessListSchema),
  /** null while the operator has signed none. */
  policy: v.nullable(codePolicySchema),
  /** The latest last. */
  refused: listOf(refusedListSchema, refusedListsMax),
  /** Reports that could not be handed in yet. */
  reportsWaiting: natural,
});
export type DeniedState = v.InferOutput<typeof deniedSchema>;

const signedList = {
  /** The signed list, if the one here is newer than `version`. */
  query: operation('member', v.strictObject({ version: natural }), v.strictObject({ list: v.nullable(signedDenyListSchema) })),
  /** The sender has a list of this version. Whoever has an older one asks for it. */
  update: operation('member', v.strictObject({ version: positive }), empty),
};

export const abuseContract = contract({
  name: 'abuse',
  resources: {
    list: signedList,
    access: signedList,
    policy: signedList,
    /** Fetches all lists from the server now: the operator has just changed one. */
    lists: { update: operation('local', empty, empty) },
    reports: {
      /**
       * Never runs the job here again (with `submitter`, nothing else of theirs either), and reports it to the operator, now or as soon as
       * the server can be reached. `sent` is false while the report waits, and `why` says why. Faults: 'refused' if the site takes no reports.
       */
      create: operation(
        'local',
        v.strictObject({
          job: jobIdSchema,
          manifest: v.pick(reportSchema, ['name', 'submitter', 'codeHash']),
          reason: reportReasonSchema,
          words: text(reportWordsMax),
          submitter: v.boolean(),
        }),
        v.strictObject({ sent: v.boolean(), why: text(300) }),
      ),
    },
  },
  publishes: { denied: deniedSchema },
});
