// The part of the blocks contract that frees data before it expires, and tells what it occupies.
import * as v from 'valibot';
import { manifestsMax } from '../limits.ts';
import { operation } from '../contract.ts';
import {
  jobTagSchema,
  retentionRecordSchema,
  signedRetentionRecordSchema,
  subjectSchema,
} from '../objects/retention-record.ts';
import {
  amount,
  bytes,
  empty,
  groupIdSchema,
  hashSchema,
  identityIdSchema,
  listOf,
  natural,
  objectIdSchema,
  rangeSchema,
  text,
} from '../schemas.ts';

export const retentionRecordsPerMessageMax = 512;
export const retentionBuckets = 256;
export const retentionDigestBytes = 8;
export const inventoryFilesMax = 5_000;

const signedRecords = listOf(signedRetentionRecordSchema, retentionRecordsPerMessageMax);
export const retentionRecordsSchema = v.strictObject({ releases: v.array(retentionRecordSchema) });
/** The id or nonce of a job, the id of a file, or an identity whose extensions are wanted. */
const byId = v.strictObject({ id: v.union([hashSchema, subjectSchema]) });

/** `bytes` are what the stores hold together, with all copies. */
const inventorySchema = v.strictObject({
  /** `key`: the job's nonce or, for objects from before format 11, its `expires` in decimal. */
  jobs: listOf(v.strictObject({ key: text(32), bytes: natural }), manifestsMax),
  files: listOf(
    v.strictObject({
      id: objectIdSchema,
      name: text(200),
      type: text(100),
      size: natural,
      expires: amount,
      bytes: natural,
    }),
    inventoryFilesMax,
  ),
});
export type Inventory = v.InferOutput<typeof inventorySchema>;

export const releaseOperations = {
  /**
   * Changes this identity's retention record of a subject, and signs and spreads it. Absent
   * fields keep their values, `received` is added, and null clears `evictableAt`. Replies once it
   * is applied here and other stores have it; `acknowledged` counts them.
   */
  updateRetentionRecord: operation(
    'releases/update',
    'local',
    v.strictObject({
      subject: subjectSchema,
      job: retentionRecordSchema.entries.job,
      expires: amount,
      softExpiry: retentionRecordSchema.entries.softExpiry,
      state: v.optional(retentionRecordSchema.entries.state),
      received: v.optional(v.array(rangeSchema)),
      evictableAt: v.optional(v.nullable(amount)),
      attached: v.optional(v.boolean()),
      extendedTo: retentionRecordSchema.entries.extendedTo,
      usedBy: retentionRecordSchema.entries.usedBy,
    }),
    v.strictObject({ acknowledged: natural }),
  ),
  /** All that this tab knows. Only a tab that stores data knows those from before it joined. */
  listRetentionRecords: operation('releases/query', 'local', empty, retentionRecordsSchema),
  /**
   * Also asks other stores. Anybody can sign a retention record with that id, so check its
   * `owner`. With `follow`, this tab replicates all retention records from now on.
   */
  findRetentionRecords: operation(
    'releases/lookup',
    'local',
    v.strictObject({ ...byId.entries, follow: v.optional(v.literal(true)) }),
    retentionRecordsSchema,
  ),

  // Signed retention records, between peers (services/blocks/retention records/retention
  // record-sync.ts).
  pushRetentionRecords: operation(
    'tombstones/insert',
    'member',
    v.strictObject({ releases: signedRecords }),
    empty,
  ),
  fetchRetentionRecords: operation(
    'tombstones/get',
    'member',
    byId,
    v.strictObject({ releases: signedRecords }),
  ),
  /** Announces the caller's digest. The receiver pulls what it lacks, and then replies. */
  announceRetentionRecords: operation(
    'tombstones/update',
    'member',
    v.strictObject({ digest: bytes(retentionDigestBytes) }),
    empty,
  ),
  /** The buckets from `from` to before `next` whose digests differ from the caller's. */
  pullRetentionRecords: operation(
    'tombstones/query',
    'member',
    v.strictObject({ digests: bytes(retentionBuckets * retentionDigestBytes), from: natural }),
    v.strictObject({ releases: signedRecords, next: natural }),
  ),

  /**
   * Drops this store's objects of a job, if its retention record makes it evictable. With
   * `untagged`, drops those instead: the objects from before format 11 that the ledger of a
   * discarded or deleted job names, with their authors.
   */
  evictJob: operation(
    'jobs/delete',
    'local',
    v.strictObject({
      job: jobTagSchema,
      itemCount: v.optional(natural),
      untagged: v.optional(v.array(v.strictObject({ id: objectIdSchema, by: identityIdSchema }))),
    }),
    empty,
  ),

  /** What this identity occupies in this group, its neighbours, `groups` and the store nodes. */
  takeInventory: operation(
    'inventory/query',
    'local',
    v.strictObject({ groups: v.array(groupIdSchema) }),
    inventorySchema,
  ),
  /** What `owner` occupies in this store, or in all of its group. */
  getInventory: operation(
    'inventory/get',
    'member',
    v.strictObject({ owner: identityIdSchema, of: v.picklist(['store', 'group']) }),
    v.strictObject({ ...inventorySchema.entries, group: groupIdSchema }),
  ),
};
