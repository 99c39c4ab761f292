// Contract of the usage service: the resource usage of jobs and apps, and anomalies in it. Every
// tab computes this itself, except for the final statement of a cancelled job.
import * as v from 'valibot';
import { contract, operation } from '../contract.ts';
import { gossipOperations, type Topic } from '../gossip.ts';
import {
  amount,
  bytes,
  empty,
  hashSchema,
  identityIdSchema,
  jobIdSchema,
  natural,
  rangeSchema,
} from '../schemas.ts';
import { usageLineSchema } from '../usage-schemas.ts';
import { findingsSchema } from '../jobs/votes.ts';
import { contributorSchema, teamContributionSchema } from './ledger.ts';

export const statementSchema = v.object({
  /** The id of the job or app. */
  id: hashSchema,
  name: v.string(),
  lines: v.array(usageLineSchema),
  /**
   * Parts whose measurements could not be fetched. Until they can, their items count as unmetered.
   * 1 for an app that did not respond.
   */
  pending: natural,
  /**
   * Items that are missing from `lines` because their bundles have not been read; at least 1 while
   * the job's ledger is incomplete.
   */
  unread: v.optional(natural),
  /** Set for a cancelled job's statement that its submitter has signed. */
  final: v.optional(v.literal(true)),
});
export type Statement = v.InferOutput<typeof statementSchema>;

const statementBytesMax = 4 * 1024 * 1024;
export const signedStatementSchema = v.object({
  bytes: bytes(statementBytesMax),
  signature: bytes(64),
});
export type SignedStatement = v.InferOutput<typeof signedStatementSchema>;

const finalStatementSchema = v.strictObject({ job: jobIdSchema, ...signedStatementSchema.entries });
export type FinalStatement = v.InferOutput<typeof finalStatementSchema>;
export const finalStatementsTopic: Topic<FinalStatement> = {
  service: 'usage',
  record: finalStatementSchema,
  payloadBytesMax: statementBytesMax + 256,
};

export const measures = ['time', 'calls', 'memory', 'output'] as const;
export type Measure = (typeof measures)[number];

const findingSchema = v.strictObject({
  /** Null if several donors show the anomaly: then the cause is the program or its input. */
  donor: v.nullable(identityIdSchema),
  /** 'failures': only for apps; `items` then counts the calls that failed. */
  measure: v.picklist([...measures, 'failures']),
  /** Compared with neighbouring items on other machines, or with earlier ones on the same. */
  than: v.picklist(['elsewhere', 'before']),
  factor: amount,
  items: natural,
  range: rangeSchema,
  ongoing: v.boolean(),
  /** The item has no result yet. */
  running: v.optional(v.literal(true)),
  /** The period of the cycle that was removed before comparing. */
  periodMs: v.optional(amount),
});
export type Finding = v.InferOutput<typeof findingSchema>;

const ofJob = v.strictObject({ job: jobIdSchema });
const fileSchema = v.strictObject({
  path: v.string(),
  opened: amount,
  readBytes: amount,
  writtenBytes: amount,
});

const contributionsSchema = v.strictObject({
  contributors: v.array(contributorSchema),
  /** Who computed the delivered items, in ascending order; only the first of very many. */
  authors: v.array(
    v.strictObject({
      range: rangeSchema,
      by: identityIdSchema,
      outcome: v.picklist(['ok', 'failed']),
    }),
  ),
  convicted: v.array(v.strictObject({ identity: identityIdSchema, again: natural })),
  checks: v.nullable(findingsSchema),
});
export type Contributions = v.InferOutput<typeof contributionsSchema>;

const observedRunSchema = v.strictObject({
  donor: identityIdSchema,
  range: rangeSchema,
  finished: natural,
});

export const usageContract = contract({
  name: 'usage',
  resources: {
    /**
     * For one job or app, or for all that this store has seen. With `party`, only the measurements
     * that concern that identity are fetched.
     */
    statements: {
      query: operation(
        'local',
        v.strictObject({ of: v.optional(hashSchema), party: v.optional(identityIdSchema) }),
        v.strictObject({ statements: v.array(statementSchema) }),
      ),
      /** Sends the final statement of an own job that has ended, before its data is dropped. */
      submit: operation('local', ofJob, empty),
    },
    /** The final statements of cancelled or deleted jobs. */
    gossip: { insert: gossipOperations.insert, get: gossipOperations.get },
    /** The files that a job has used. This reads results, which statements do not. */
    files: {
      query: operation(
        'local',
        ofJob,
        v.strictObject({ files: v.array(fileSchema), pending: natural }),
      ),
    },
    /**
     * Who computed a job, in all groups. Reads bundles for up to `waitMs`; the next call continues
     * with the `unread` items.
     */
    contributions: {
      get: operation(
        'local',
        v.strictObject({ job: jobIdSchema, waitMs: amount }),
        v.strictObject({ ...contributionsSchema.entries, unread: natural }),
      ),
    },
    /** The ledger's `teams query`, plus the contributions in bundles. */
    teams: {
      query: operation(
        'local',
        empty,
        v.strictObject({ contributions: v.array(teamContributionSchema) }),
      ),
    },
    findings: {
      /** `runs`: what the members are computing now, to find the overdue ones. */
      query: operation(
        'local',
        v.strictObject({ job: jobIdSchema, runs: v.array(observedRunSchema) }),
        v.strictObject({ findings: v.array(findingSchema) }),
      ),
      /** For an app: its items are calls, and its donors the keepers that served them. */
      get: operation(
        'local',
        v.strictObject({ app: hashSchema }),
        v.strictObject({ findings: v.array(findingSchema) }),
      ),
    },
  },
  publishes: {},
});
