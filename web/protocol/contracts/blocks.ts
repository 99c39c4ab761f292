// Contract of the blocks service: objects are split into segments, held by several stores, and
// verified on every read.
import * as v from 'valibot';
import {
  buffersPerMessageMax,
  bundleObjectsMax,
  objectHoldersMax,
  segmentBytesMax,
  slicesPerSegmentMax,
} from '../limits.ts';
import { contract, operation } from '../contract.ts';
import { objectMetadataSchema, objectManifestSchema } from '../objects/object-manifest.ts';
import { jobTagSchema, softExpirySchema } from '../objects/retention-record.ts';
import {
  amount,
  bufferIndex,
  bytes,
  empty,
  groupIdSchema,
  hashSchema,
  identityIdSchema,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  storeIdSchema,
  text,
} from '../schemas.ts';
import { releaseOperations, retentionRecordsSchema } from './blocks-retention.ts';

/** This many hashes of 64 digits fit in one body. */
export const sliceQueryHashesMax = 1_024;
export const manifestInlineBytesMax = 64 * 1024;

/** A holding in a message: 32 bytes for the object's id, one for k, one for the index. */
export const holdingBytes = 34;
export const holdingsPerMessageMax = 16_384;
const holdings = bytes(holdingBytes * holdingsPerMessageMax);
export const objectsListedMax = 1_000;
export const objectsDroppedMax = 1_000;
export const forgersListedMax = 32;
export const locationsPerUpdateMax = 2_000;
export const objectsPerBackupMax = 256;
/** How many groups are remembered for one object. A longer list is truncated. */
export const hintedGroupsMax = 8;
const groups = listOf(groupIdSchema, 64);
const bundled = listOf(objectIdSchema, bundleObjectsMax);

/**
 * How many complete copies the stores of other identities hold: their slices divided by k, rounded
 * down. With 0 the object cannot be read without this tab. If this tab has no store, another tab of
 * its identity counts too.
 */
const copies = natural;
/** The probability that a segment cannot be read when 30 % of the identities are away at once. */
const lossEstimate = v.pipe(amount, v.maxValue(1));
const kSchema = v.pipe(positive, v.maxValue(slicesPerSegmentMax));
/**
 * `held` counts identities that have slices of their own in the best coding; `online` counts those
 * of them that respond.
 */
const health = { k: positive, n: positive, held: natural, online: natural, lossEstimate };

export const objectRefSchema = v.strictObject({ id: objectIdSchema, size: natural, copies });
/**
 * The encoded manifest; its SHA-256 is the object's id. A small one fits in a body, a large one is
 * sent as a buffer.
 */
const manifestBytes = bytes(manifestInlineBytesMax);
/**
 * Determines how full a store may be and still accept the data (services/blocks/store/headroom.ts).
 *
 *   new        the first copies of an object
 *   transient  the same, of input that donors can also read from its waiting submitter
 *   repair     a later copy of an object that has fewer than two
 *   spare      any other copy
 */
const urgencySchema = v.picklist(['new', 'transient', 'repair', 'spare']);
export type Urgency = v.InferOutput<typeof urgencySchema>;
/**
 * The request fails unless the store then has this slot: a retention record may have dropped a
 * shared slice.
 */
const expectedSlot = v.optional(v.strictObject({ k: kSchema, index: natural }));
const offeredSlice = v.strictObject({
  /** The leaf hash of the slice. With k = 1 the slice is the segment itself. */
  hash: hashSchema,
  expires: amount,
  softExpiry: softExpirySchema,
  size: v.pipe(natural, v.maxValue(segmentBytesMax)),
  data: bufferIndex,
  owner: v.optional(identityIdSchema),
  /**
   * The object that it belongs to, if the receiver already has the manifest (and the re-coding, if
   * the slice is of one).
   */
  object: v.optional(objectIdSchema),
  manifest: v.optional(manifestBytes),
  job: v.optional(jobTagSchema),
  /** The same for all slices that precede one manifest. */
  upload: v.optional(hashSchema),
  /** Default: 'new'. */
  urgency: v.optional(urgencySchema),
});
const putSettings = {
  name: text(200),
  type: text(100),
  metadata: objectMetadataSchema,
  transient: v.optional(v.literal(true)),
  job: v.optional(jobTagSchema),
  expires: amount,
  softExpiry: softExpirySchema,
  /**
   * The object's owner, if not this tab's identity. Their store is tried first, and stores it even
   * if it does not donate.
   */
  owner: v.optional(identityIdSchema),
};

/**
 * The role in which a tab is asked for a segment: any member of its group, the group's importer, or
 * a relay that was sent the segment.
 */
const swarmRole = v.picklist(['contact', 'gateway', 'relay']);
const referralSchema = v.strictObject({ peer: peerIdSchema, role: swarmRole });
export type Referral = v.InferOutput<typeof referralSchema>;
/** Many donors read the object, so it enters each group once and is passed on from tab to tab. */
const shared = v.optional(v.boolean());

/** How many objects have gained a holder since this one was lost, by the wall clock here. */
const observedRepairSchema = v.strictObject({
  holder: identityIdSchema,
  lostAt: amount,
  objects: natural,
});
export type ObservedRepair = v.InferOutput<typeof observedRepairSchema>;

export const blocksContract = contract({
  name: 'blocks',
  operations: {
    /**
     * Stores an object in one call; the buffers are its segments, in order. Resolves when every
     * chosen store that can be reached has acknowledged. A small object is replicated, as results
     * are, unless `coded` requests erasure coding. With `early`, a tiny one resolves as soon as this
     * tab's store retains it, while its copies are on their way.
     */
    putObject: operation(
      'objects/insert',
      'local',
      v.strictObject({
        ...putSettings,
        segments: listOf(bufferIndex, 64),
        coded: v.optional(v.boolean()),
        early: v.optional(v.boolean()),
      }),
      objectRefSchema,
    ),
    getManifest: operation(
      'objects/get',
      'local',
      v.strictObject({ id: objectIdSchema, shared }),
      v.strictObject({ manifest: objectManifestSchema }),
    ),
    /**
     * The object's redundancy in this group. With `remote`, if too few hold it here, its
     * redundancy in a remote group that can read it. For a member of an open bundle, that of the
     * bundle.
     */
    getHealth: operation(
      'objects/lookup',
      'local',
      v.strictObject({ id: objectIdSchema, remote: v.optional(v.boolean()) }),
      v.strictObject({ copies, ...health, heldHereBytes: natural, repairing: v.boolean() }),
    ),
    /**
     * Deletes these objects, and refuses them for as long as this page is open. `type`: only
     * those of this media type. `owner`: only those that no other identity owns or uses.
     */
    banObjects: operation(
      'objects/drop',
      'local',
      v.strictObject({
        ids: listOf(objectIdSchema, objectsDroppedMax),
        type: v.optional(text(100)),
        owner: v.optional(identityIdSchema),
      }),
      empty,
    ),
    /**
     * The objects that this tab knows, sorted by id: its own, those stored for others, or both.
     * 'stewarded': the readable ones of which it is the first holder by rank (rule 8).
     * `named` omits those without a name, such as results.
     */
    listObjects: operation(
      'objects/query',
      'local',
      v.strictObject({
        of: v.picklist(['mine', 'kept', 'all', 'stewarded']),
        after: v.optional(objectIdSchema),
        max: v.pipe(positive, v.maxValue(objectsListedMax)),
        named: v.optional(v.boolean()),
      }),
      v.strictObject({
        objects: listOf(
          v.strictObject({
            id: objectIdSchema,
            name: text(200),
            type: text(100),
            size: natural,
            expires: amount,
            softExpiry: softExpirySchema,
            by: identityIdSchema,
            mine: v.boolean(),
            job: putSettings.job,
            k: positive,
            n: positive,
            held: v.pipe(natural, v.maxValue(objectHoldersMax * 4)),
            online: natural,
            heldHereBytes: natural,
            lossEstimate,
            repairing: v.boolean(),
          }),
          objectsListedMax,
        ),
        /** The cursor for the next page; null at the end. */
        next: v.nullable(objectIdSchema),
      }),
    ),

    ...releaseOperations,

    /** Measures the disk now, and not only at the next sweep. */
    refreshQuota: operation('quota/update', 'local', empty, empty),

    /**
     * Reserves quota for the own data of the service `holder`. `usedBytes` count even if they do
     * not fit, and `grantedBytes` are then fewer.
     */
    reserveQuota: operation(
      'reservation/replace',
      'local',
      v.strictObject({ holder: v.string(), usedBytes: amount, wantedBytes: amount }),
      v.strictObject({ grantedBytes: amount }),
    ),

    /**
     * Fetches an object from any group, and stores it in this one. For its `owner`, even if this
     * tab stores nothing for others. A bundle is copied with the objects that it references. With
     * `retain`, repair leaves this copy here.
     */
    copyObject: operation(
      'copies/create',
      'local',
      v.strictObject({
        id: objectIdSchema,
        owner: v.optional(identityIdSchema),
        groups: v.optional(groups),
        retain: v.optional(v.boolean()),
      }),
      empty,
    ),

    /**
     * Asks this group to fetch objects from `groups` and store them, bundles with all they
     * reference. Replies once all are durable here. Faults: 'malformed' for an invalid bundle,
     * 'not-found', and 'refused', 'overloaded' or 'storage' if they cannot be stored.
     */
    backUpObjects: operation(
      'backups/create',
      'member',
      v.strictObject({ ids: listOf(objectIdSchema, objectsPerBackupMax), groups }),
      empty,
    ),

    /**
     * Hints that these groups hold these objects. Reads try them before the tracker and the
     * neighbours.
     */
    hintLocations: operation(
      'locations/update',
      'local',
      v.strictObject({ ids: listOf(objectIdSchema, locationsPerUpdateMax), groups }),
      empty,
    ),

    // Many small objects and an opaque header, stored as one object (shard-bundle.ts).
    /**
     * Small objects are inlined, large ones referenced. Those that cannot be read are left out,
     * and listed as `missing`.
     */
    createBundle: operation(
      'bundles/create',
      'local',
      v.strictObject({
        objects: bundled,
        header: bufferIndex,
        expires: amount,
        softExpiry: softExpirySchema,
        owner: putSettings.owner,
        job: putSettings.job,
      }),
      v.strictObject({ id: objectIdSchema, missing: bundled }),
    ),
    /**
     * Fetches header and index, after which the members can be read by their own ids. The header
     * is cached: do not change or transfer it. Faults: 'malformed' if the bundle is invalid,
     * 'not-found' if it is out of reach.
     */
    openBundle: operation(
      'bundles/get',
      'local',
      v.strictObject({ id: objectIdSchema, groups }),
      v.strictObject({ header: bufferIndex, objects: bundled }),
    ),
    /**
     * Drops this store's loose copies of bundled results: only small result objects whose author
     * is `by`.
     */
    dropBundled: operation(
      'bundles/delete',
      'local',
      v.strictObject({
        results: listOf(
          v.strictObject({ id: objectIdSchema, by: identityIdSchema }),
          bundleObjectsMax,
        ),
      }),
      empty,
    ),

    // For objects larger than one message: create a put, insert the segments in order, then submit.
    // A few inserts may run at once; each waits for its stores. A `staged` put only writes to this
    // store, and its upload begins once it is submitted.
    beginPut: operation(
      'puts/create',
      'local',
      v.strictObject({ ...putSettings, staged: v.optional(v.boolean()) }),
      v.strictObject({ put: positive }),
    ),
    addSegment: operation(
      'puts/insert',
      'local',
      v.strictObject({ put: positive, data: bufferIndex }),
      empty,
    ),
    finishPut: operation(
      'puts/submit',
      'local',
      v.strictObject({ put: positive }),
      objectRefSchema,
    ),
    abortPut: operation('puts/delete', 'local', v.strictObject({ put: positive }), empty),

    // The uploads of this tab's staged objects (services/blocks/seeding).
    /** Replies when the upload has ended, without `progress`, or else after a moment. */
    pollSeeding: operation(
      'seeds/get',
      'local',
      v.strictObject({ id: objectIdSchema }),
      v.strictObject({
        copies,
        progress: v.nullable(v.strictObject({ sentBytes: natural, isBehind: v.boolean() })),
      }),
    ),
    /** Drops the object if its upload is unfinished. */
    abortSeeding: operation('seeds/delete', 'local', v.strictObject({ id: objectIdSchema }), empty),
    /** Has the segment sent next, and replies when a member has it. Null if none will get it. */
    requestSeededSegment: operation(
      'seeds/lookup',
      'member',
      v.strictObject({ object: objectIdSchema, segment: natural }),
      v.strictObject({ distributor: v.nullable(peerIdSchema) }),
    ),

    // From the author of a staged object to a member that has its manifest.
    /** Caches a segment, for readers and for `distributeSegment`. */
    cacheSegment: operation(
      'distribution/insert',
      'member',
      v.strictObject({ object: objectIdSchema, segment: natural, data: bufferIndex }),
      empty,
    ),
    /** Codes the segment, and sends each member its slice. `stored` has indexes into `slots`. */
    distributeSegment: operation(
      'distribution/create',
      'member',
      v.strictObject({
        object: objectIdSchema,
        segment: natural,
        k: kSchema,
        slots: listOf(v.strictObject({ peer: peerIdSchema, index: natural }), objectHoldersMax),
      }),
      v.strictObject({ stored: listOf(natural, objectHoldersMax) }),
    ),

    // A segment's verified bytes, from any group. `pin` caches a copy here while there is space.
    // With `borrowed`, the segment is the concatenation of the reply's buffers, which are shared and
    // must not be changed or transferred.
    readSegment: operation(
      'segments/get',
      'local',
      v.strictObject({
        object: objectIdSchema,
        segment: natural,
        pin: v.optional(v.boolean()),
        borrowed: v.optional(v.boolean()),
        shared,
        /** The read is for donated work, so it ends at the donor's download limit. */
        isForOthers: v.optional(v.boolean()),
      }),
      v.strictObject({ data: bufferIndex }),
    ),
    /** How much of these segments, by default of all, a read would have to download. */
    countMissingBytes: operation(
      'segments/query',
      'local',
      v.strictObject({
        object: objectIdSchema,
        from: v.optional(natural),
        end: v.optional(natural),
      }),
      v.strictObject({ missingBytes: natural }),
    ),
    /** Whether `data` is the segment, judged by the hash in the manifest. */
    verifySegment: operation(
      'segments/lookup',
      'local',
      v.strictObject({ object: objectIdSchema, segment: natural, data: bufferIndex }),
      v.strictObject({ matches: v.boolean() }),
    ),

    // For members of other groups. Reads in this group only.
    proxyManifest: operation(
      'proxy/lookup',
      'member',
      v.strictObject({ id: objectIdSchema }),
      v.strictObject({ manifest: bufferIndex }),
    ),
    proxySegment: operation(
      'proxy/get',
      'member',
      v.strictObject({ object: objectIdSchema, segment: natural }),
      v.strictObject({ data: bufferIndex }),
    ),
    proxyHealth: operation(
      'proxy/query',
      'member',
      v.strictObject({ id: objectIdSchema }),
      v.strictObject(health),
    ),

    // Code and shared files (services/blocks/read/swarm.ts). `groups` are the caller's location
    // hints.
    /** From a member to its importer. */
    fetchSwarmManifest: operation(
      'swarm/lookup',
      'member',
      v.strictObject({ id: objectIdSchema, groups }),
      v.strictObject({ manifest: bufferIndex }),
    ),
    /**
     * Without a referral, the buffers of the reply make up the segment. `failed`: the last
     * referral did not deliver.
     */
    fetchSwarmSegment: operation(
      'swarm/get',
      'member',
      v.strictObject({
        object: objectIdSchema,
        segment: natural,
        groups,
        role: swarmRole,
        failed: v.optional(peerIdSchema),
      }),
      v.strictObject({ referral: v.nullable(referralSchema) }),
    ),

    // Between members.
    storeManifest: operation(
      'manifests/insert',
      'member',
      v.strictObject({ manifest: bufferIndex, slot: expectedSlot }),
      empty,
    ),
    /** `data` is the only segment of a tiny transient object, if the member has it. */
    fetchManifest: operation(
      'manifests/get',
      'member',
      v.strictObject({ id: objectIdSchema }),
      v.strictObject({ manifest: bufferIndex, data: v.optional(bufferIndex) }),
    ),

    /**
     * Durable before the reply. A small manifest comes with the last slice. Slices of an unknown
     * object are stored only temporarily.
     */
    storeSlice: operation('slices/insert', 'member', offeredSlice, empty),
    /** A batch of small slices. `kept` has the indexes of those that are now durable. */
    storeSlices: operation(
      'slices/create',
      'member',
      v.strictObject({ slices: listOf(offeredSlice, buffersPerMessageMax) }),
      v.strictObject({ kept: listOf(natural, buffersPerMessageMax) }),
    ),
    /**
     * The slice is the concatenation of the reply's buffers. Each is one chunk, so the caller can
     * store them as they arrive.
     */
    fetchSlice: operation('slices/get', 'member', v.strictObject({ hash: hashSchema }), empty),
    /**
     * Which of these slices are held here. `held` has indexes into `hashes`; `store` is null if
     * storage is not durable. With `kept`, only those that will not be evicted before they
     * expire: these count as copies.
     */
    listHeldSlices: operation(
      'slices/query',
      'member',
      v.strictObject({
        hashes: listOf(hashSchema, sliceQueryHashesMax),
        kept: v.optional(v.boolean()),
      }),
      v.strictObject({
        held: listOf(natural, sliceQueryHashesMax),
        store: v.nullable(storeIdSchema),
      }),
    ),

    // The slices of an object under another k (protocol/objects/object-manifest.ts). Its manifest
    // must be sent first.
    storeRecoding: operation(
      'recodings/insert',
      'member',
      v.strictObject({ recoding: bufferIndex, signature: bytes(64), slot: expectedSlot }),
      empty,
    ),
    fetchRecoding: operation(
      'recodings/get',
      'member',
      v.strictObject({ object: objectIdSchema, k: kSchema }),
      v.strictObject({ recoding: bufferIndex, signature: bytes(64) }),
    ),

    // Which slots a store has, in 256 buckets by the first byte of the object's id, compared by
    // digests (services/blocks/holdings/slot-set.ts).
    /** Follows the members' holdings from now on, even if this tab neither stores nor reads. */
    followHoldings: operation('holdings/get', 'local', empty, empty),
    /**
     * `digests` is what the caller has: nothing, one digest for everything, or one for each
     * bucket. In the last case the buckets that differ are returned in full, starting with bucket
     * `from`. `same`: nothing differs. `next`: the bucket to continue from, with per-bucket
     * digests.
     */
    pullHoldings: operation(
      'holdings/query',
      'member',
      v.strictObject({ digests: bytes(8 * 256), from: natural }),
      v.strictObject({
        store: v.nullable(storeIdSchema),
        same: v.boolean(),
        buckets: bytes(256),
        entries: holdings,
        next: v.nullable(natural),
      }),
    ),
    /**
     * The changes since the last message. `digest` covers all of the store's holdings, so that a
     * peer that missed an update can resynchronise.
     */
    announceHoldings: operation(
      'holdings/update',
      'member',
      v.strictObject({
        store: storeIdSchema,
        added: holdings,
        removed: holdings,
        digest: bytes(8),
      }),
      empty,
    ),
  },
  publishes: {
    /** Those that are new or have changed. */
    releases: retentionRecordsSchema,
    repaired: observedRepairSchema,
    /** The part of `usage` that other peers may see. */
    stored: v.strictObject({ usedBytes: amount, objects: natural }),
    usage: v.strictObject({
      usedBytes: amount,
      allowedBytes: amount,
      objects: natural,
      /** The part of these that would not make room for new data. */
      committed: v.strictObject({ bytes: amount, objects: natural }),
      /** What is wrong with the store; '' if nothing is. */
      problem: text(300),
      /** A change of the date that holds up expiry. */
      clockJump: v.optional(v.strictObject({ from: amount, to: amount })),
      /** False if the store is in memory only. */
      durable: v.boolean(),
      repair: v.strictObject({
        waiting: natural,
        running: natural,
        doneBytes: amount,
        bytesPerSecond: amount,
      }),
      /** Identities that have sent corrupt data, oldest first. */
      forgers: listOf(
        v.strictObject({ identity: identityIdSchema, what: text(200), at: amount }),
        forgersListedMax,
      ),
    }),
  },
  memberPublications: ['stored'],
});
