// Contract of the usage service: the resource usage of jobs and apps, and anomalies in it. Every
// tab derives them from the ledger. Once a job is gone, the statement that its submitter signed stands.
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
  listOf,
  natural,
  rangeSchema,
  text,
} from '../schemas.ts';
import { usageLineSchema } from '../usage-schemas.ts';
import { findingsSchema } from '../jobs/votes.ts';
import { contributorSchema, teamContributionSchema } from './ledger.ts';

const shardSumSchema = v.object({
  ranges: v.array(rangeSchema),
  lines: v.array(usageLineSchema),
  pending: natural,
});
export type ShardSum = v.InferOutput<typeof shardSumSchema>;

export const statementSchema = v.object({
  /** The id of the job or app. */
  id: hashSchema,
  name: v.string(),
  /** Only for a job. */
  submitter: v.optional(identityIdSchema),
  /** That of the job or app. It selects the rates. Absent before format 19. */
  createdAt: v.optional(amount),
  /** How many of the job's events it was made from, and whether the job had ended by then. */
  events: v.optional(natural),
  ended: v.optional(v.literal(true)),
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
  /** What the shards of an open job add to `lines`. Others continue from it once bundles are gone. */
  shards: v.optional(shardSumSchema),
  /** Set for a cancelled job's statement that its submitter has signed. */
  final: v.optional(v.literal(true)),
});
export type Statement = v.InferOutput<typeof statementSchema>;

/** As a peer may send it: it debits nobody but the submitter. */
export const jobStatementSchema = v.pipe(
  v.object({ ...statementSchema.entries, name: text(200), submitter: identityIdSchema }),
  v.check(({ lines, shards, submitter }) =>
    [...lines, ...(shards?.lines ?? [])].every(({ taker }) => taker === submitter),
  ),
);

/** Where a store has its statements, in the table `meta`. */
export const statementKeyPrefix = 'usage/';
/** What the holders of a submitter's statements, or of any, announce. */
export const statementsTrackerKey = (submitter = 'any'): string => `usage ${submitter}`;

export const statementBytesMax = 4 * 1024 * 1024;
export const signedStatementSchema = v.object({
  bytes: bytes(statementBytesMax),
  signature: bytes(64),
});
export type SignedStatement = v.InferOutput<typeof signedStatementSchema>;

export const statementsTopic: Topic<SignedStatement> = {
  service: 'usage',
  record: signedStatementSchema,
  payloadBytesMax: statementBytesMax + 256,
};

/** `report`: the holder's own statement, if that differs from the signed one. */
export const statementRecordSchema = v.strictObject({
  signed: v.optional(signedStatementSchema),
  report: v.optional(jobStatementSchema),
});

const selectionSchema = v.strictObject({
  job: v.optional(jobIdSchema),
  submitter: v.optional(identityIdSchema),
});
export type StatementSelection = v.InferOutput<typeof selectionSchema>;

const listedSchema = v.strictObject({
  job: hashSchema,
  submitter: identityIdSchema,
  digest: text(32),
});
export type ListedStatement = v.InferOutput<typeof listedSchema>;
export const statementsListedMax = 512;
export const statementsPerReplyMax = 64;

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
  operations: {
    // For one job or app, or for all that this store and its peers hold. With `party`, only the
    // measurements that concern that identity are fetched, and with `submitter` only its jobs.
    listStatements: operation(
      'statements/query',
      'local',
      v.strictObject({
        of: v.optional(hashSchema),
        party: v.optional(identityIdSchema),
        submitter: v.optional(identityIdSchema),
        /** The store nodes that the site runs itself. */
        siteStores: v.optional(v.array(identityIdSchema)),
      }),
      v.strictObject({
        /** `unconfirmed`: the lines rest on the word of a peer. `outdated`: an own job may have gone on, and no peer has it. */
        statements: v.array(
          v.object({
            ...statementSchema.entries,
            unconfirmed: v.optional(v.literal(true)),
            outdated: v.optional(v.literal(true)),
          }),
        ),
        /** Statements are still being fetched. */
        more: v.boolean(),
      }),
    ),
    /** Signs for the job's shard bundles before their release. It `mayWait` for more of them. */
    signBundles: operation(
      'statements/update',
      'local',
      v.strictObject({ job: jobIdSchema, mayWait: v.boolean() }),
      empty,
    ),
    /**
     * Signs and sends the statement of an own job before its data is dropped, or of all before
     * this peer exits. Reads measurements for up to `waitMs`.
     */
    settleJob: operation(
      'statements/submit',
      'local',
      v.strictObject({ job: v.optional(jobIdSchema), waitMs: amount }),
      empty,
    ),

    /** Signed statements. */
    pushGossip: gossipOperations.pushGossip,

    // The statements of jobs that are held here.
    /** In the order of their last changes. Repeat with `after` set to `next`. */
    listRecords: operation(
      'records/query',
      'member',
      v.strictObject({ ...selectionSchema.entries, after: natural }),
      v.strictObject({ records: listOf(listedSchema, statementsListedMax), next: natural }),
    ),
    /** One buffer with a `statementRecordSchema` for each, or for as many of the first as fit. */
    getRecords: operation(
      'records/get',
      'member',
      v.strictObject({ records: listOf(listedSchema, statementsPerReplyMax) }),
      empty,
    ),

    /** The files that a job has used. This reads results, which statements do not. */
    listUsedFiles: operation(
      'files/query',
      'local',
      ofJob,
      v.strictObject({ files: v.array(fileSchema), pending: natural }),
    ),

    /**
     * Who computed a job, in all groups. Reads bundles for up to `waitMs`; the next call continues
     * with the `unread` items.
     */
    getContributions: operation(
      'contributions/get',
      'local',
      v.strictObject({ job: jobIdSchema, waitMs: amount }),
      v.strictObject({ ...contributionsSchema.entries, unread: natural }),
    ),

    /** The ledger's `teams query`, plus the contributions in bundles. */
    listTeamContributions: operation(
      'teams/query',
      'local',
      empty,
      v.strictObject({ contributions: v.array(teamContributionSchema) }),
    ),

    /** `runs`: what the members are computing now, to find the overdue ones. */
    listJobFindings: operation(
      'findings/query',
      'local',
      v.strictObject({ job: jobIdSchema, runs: v.array(observedRunSchema) }),
      v.strictObject({ findings: v.array(findingSchema) }),
    ),
    /** For an app: its items are calls, and its donors the keepers that served them. */
    listAppFindings: operation(
      'findings/get',
      'local',
      v.strictObject({ app: hashSchema }),
      v.strictObject({ findings: v.array(findingSchema) }),
    ),
  },
  publishes: {},
});
