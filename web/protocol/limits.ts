// The kernel's limits, with the unit in each name. Both ends of a link rely on some of them:
// changing those changes the protocol.

/** Tabs of different wire versions never meet: the server gives each version its own groups. */
export const wireVersion = 23;
export const manifestVersion = 5;
/** Of the rules for default integers, in a Python job's manifest. */
export const integersVersion = 3;
/**
 * The wire version and the latest manifest version. A kernel in Node joins only a site with the
 * same value.
 */
export const protocolVersion = `${wireVersion}.${manifestVersion}`;

// Group and membership (rule 15 of docs/internals/architecture.md, as every "rule N" in the code)
export const groupPeersMax = 24;
export const linksMin = 3;
export const probeEveryMs = 500;
export const probePeers = 2;
export const suspectAfterMs = 2_000;
export const goneAfterMs = 10_000;
/** An idle tab's periodic work runs this many times less often. */
export const idleSlowdown = 10;
export const linkFillEveryMs = 350;
export const connectTimeoutMs = 8_000;

// Groups
/** Members of a group that keep a link to each neighbouring group. */
export const bridgesPerNeighbour = 2;
/** Heartbeat interval between the two ends of a bridge. */
export const bridgeHeartbeatMs = 2_000;
/** A bridge that has received nothing for this long is considered lost. */
export const bridgeLostMs = 3 * bridgeHeartbeatMs;
/**
 * If a member that should be a bridge has not become one after this time, the next member becomes
 * one too.
 */
export const bridgeGraceMs = 6_000;
/** How often a bridge reports to its own group when nothing changes. */
export const neighbourUpdateEveryMs = 10_000;
/** With fewer reachable neighbours than this, neighbours of neighbours are used as well. */
export const neighboursMin = 2;
/** When to evict a neighbour that is silent and no longer listed by the directory. */
export const neighbourEvictAfterMs = 60_000;
/** When to close an unused link to another group. */
export const foreignLinkIdleMs = 30_000;
/** When to close a link that has bytes queued and sends none, so that a new one is dialled. */
export const linkStalledMsMax = 30_000;
/** The same while the peer is still heard, which rules out an outage or a frozen tab. */
export const heardLinkStalledMsMax = 10_000;

// Boot
/**
 * The tab starts after this time even if a service is still reading its store, which may hold ten
 * thousand jobs.
 */
export const storeReadMsMax = 8_000;
/** On a busy machine, reading a store takes seconds. */
export const serviceStartMsMax = 20_000;
export const serviceStopMsMax = 3_000;

// Messages
/** An encoded control message. It is fragmented if it exceeds the channel's message size. */
export const bodyBytesMax = 4 * 1024 * 1024;
export const buffersPerMessageMax = 64;
export const bufferBytesMax = 64 * 1024 * 1024;
/** A reduce step gets at most this much of encoded values. */
export const evaluationBytesMax = 256 * 1024 * 1024;
/** Bytes of unfinished inbound buffers on one link. */
export const inboundBytesPerLinkMax = 128 * 1024 * 1024;
/** The same over all links of a tab. */
export const inboundBytesMax = 512 * 1024 * 1024;
/** Bytes that a sender may stream on one link before the receiver has admitted the transfer. */
export const eagerBytesMax = 1024 * 1024;
/** Buffers of up to this size in all travel in their frame, which saves a chunk and its admission. */
export const inlineBytesMax = 1024;
export const requestsPerLinkMax = 512;
export const outboundMessagesPerLinkMax = 2_048;
export const outboundControlBytesMax = 32 * 1024 * 1024;
export const callTimeoutMs = 5_000;
export const callTimeoutMsMax = 600_000;
/** The timeout for data that may cross a slow connection. A stalled transfer fails much sooner. */
export const slowTransferMsMax = callTimeoutMsMax;
/**
 * For a call that runs code in this tab. The sandbox enforces the code's time limits, and its engine
 * may first have to be downloaded. A week is longer than any sandbox lives.
 */
export const runTimeoutMs = 7 * 24 * 3_600_000;
export const dataChunkBytes = 64 * 1024;
/** Only the end of a buffer is shorter. It is not acknowledged, so small calls need no further frames. */
export const dataChunkBytesMin = 8 * 1024;
/** How long data may wait in queues on its way. The send window follows from it, within limits. */
export const dataQueueMs = 60;
export const dataWindowBytesMin = 128 * 1024;
export const dataWindowBytesMax = 4 * 1024 * 1024;
export const controlBufferedBytesMax = 1024 * 1024;
export const controlBufferedBytesLow = 256 * 1024;

// Links
export const linksMax = groupPeersMax * 4;
/** Links whose handshake is in progress. */
export const handshakesMax = 64;
export const handshakeTimeoutMs = 5_000;
/** What is buffered on a link before its handshake completes. */
export const preHandshakeBytesMax = 4 * 1024 * 1024;
export const preHandshakeMessagesMax = 1_024;
/** How long to wait before closing a link, so that the goodbye gets through. */
export const byeGraceMs = 250;
/**
 * How often to check whether a second link to the same peer is idle and can be closed; after
 * `retireMsMax` it is closed in any case.
 */
export const retireEveryMs = 1_000;
export const retireMsMax = 15_000;
/** How long to wait after a failed dial before dialling that peer again. */
export const redialAfterMs = 1_000;
export const framesPerLinkPerSecondMax = 10_000;
export const framesPerLinkBurstMax = 20_000;

// Introductions by members, while the signaling server is down
/** The length of an offer or answer (a session description). */
export const offerCharsMax = 16 * 1024;
/** How long to wait for a neighbour to report whether it can reach a peer. */
export const reachTimeoutMs = 1_000;
/** Offers that a tab forwards or answers concurrently, in total and for one neighbour. */
export const introductionsMax = 32;
export const introductionsPerPeerMax = 8;

// Relay by one hop
/** Total size of one relayed message's buffers: the largest segment. */
export const relayBytesMax = 16 * 1024 * 1024;
/** For larger buffers a direct link is tried first. */
export const relayFirstBytesMax = 64 * 1024;
export const relayBytesPerSecondMax = 4 * 1024 * 1024;
export const relayFramesPerSecondMax = 500;
export const relayTransferMsMax = 30_000;
export const relaySendersMax = 4_096;
/** The replay window: how far one sender's relayed frames may be reordered. */
export const relayWindowFrames = 1_024;
export const relayedRequestsPerPeerMax = 64;

// Objects
export const segmentBytes = 1024 * 1024;
/** A segment that holds one very large item may be this long. */
export const segmentBytesMax = 16 * 1024 * 1024;
export const objectSegmentsMax = 4_096;
/** Slices of one segment, limited by the size of GF(16). */
export const slicesPerSegmentMax = 16;
/** Stores listed in one manifest. */
export const objectHoldersMax = 16;
/** Codings stored for one object: the original, and the source and target of a re-coding. */
export const codingsPerObjectMax = 3;
/**
 * Objects up to this size are replicated instead of coded: for them, messages cost more than bytes.
 */
export const smallBytesMax = 64 * 1024;
/** A transient object up to this size takes less time to send than to ask for. */
export const tinyBytesMax = 4 * 1024;
/** Bytes are hashed in leaves of this length. */
export const leafBytes = 256 * 1024;
/** How many segments of one put are sent to their stores at the same time. */
export const putSegmentsInFlightMax = 4;
/** Replicas of a small object (k = 1). */
export const copiesMax = 6;
export const bundleObjectsMax = 20_000;
export const bundleHeaderBytesMax = 32 * 1024 * 1024;

/** Objects in one store. */
export const manifestsMax = 50_000;

// Holdings, repair and re-coding
/** Remote slots that a tab indexes: per identity, in total, and reserved for each identity. */
export const holdingsPerIdentityMax = 100_000;
export const holdingsAllMax = 400_000;
export const holdingsPerIdentityShare = 8_192;
/**
 * How often to verify the index of each member's holdings. A lost update is usually detected
 * sooner, with the next one.
 */
export const holdingsCheckEveryMs = 60_000;
/** The rate and burst of repair traffic, limited so that job data has priority. */
export const repairBytesPerSecond = 8 * 1024 * 1024;
export const repairBurstBytes = 2 * 1024 * 1024;
/** How long the group must have been large enough for a higher k before objects are re-coded. */
export const recodeUpAfterMs = 600_000;
/**
 * How long a slot must have been surplus before it is dropped: the holder that made it surplus may
 * leave again.
 */
export const releaseAfterMs = 60_000;

// Queue (rules 2 to 7)
export const holdersMax = 6;
export const leaseMs = 10_000;
/** The owner counts on only this share of its lease, because clocks drift. */
export const leaseOwnerShare = 0.8;
export const leaseRenewEveryMs = 2_500;
/** A run of this length is announced, and follows its donor into another group. */
export const longRunMsMin = 5_000;
export const holdersLostMs = 5_000;
export const claimRetryMsMax = 120;
export const recordsPerJobMax = 100_000;
export const recordItemsMax = 1_000_000;
/** The target duration of a part on one worker, and on many. Longer ones make small jobs wait. */
export const partTargetMs = 1_000;
export const partTargetMsMax = 8_000;
export const partBytesMax = 8 * 1024 * 1024;

// Ledger
export const ackStoresMin = 3;
export const stewardDelayMs = 1_500;
/** A manifest, without its signature. */
export const jobManifestBytesMax = 128 * 1024;
export const eventBytesMax = 64 * 1024;
export const eventsPerExchangeMax = 512;
export const clockExchangeEveryMs = 2_000;
/** Events, manifests and clocks in one message of the ledger. */
export const exchangeBytesMax = 192 * 1024;
export const eventsPerJobMax = 200_000;
/** How many events of a job are packed into one snapshot: as many as fit one message. */
export const eventsPerSnapshotMax = 1_024;
/**
 * When a job has ended, fewer events are packed too, because single events are read three times as
 * slowly when a page starts.
 */
export const eventsPerLastSnapshotMin = 4;
/** Events of all jobs held in memory: some 1 200 000 parts. */
export const ledgerBytesMax = 512 * 1024 * 1024;
export const actorsPerJobMax = 1_024;
/**
 * How far beyond the first missing event of a peer its later events are kept. This keeps vector
 * clocks short.
 */
export const eventsAheadMax = 1_024;
export const settingsPerJobMax = 3_000;
/** Of these, appends to an open job. */
export const appendsPerJobMax = 2_000;
/** How often the program of an attached job says that it is still running (rule 18). */
export const callerHeartbeatMs = 15_000;
/** Small, because a tab passes a segment of an engine on only once it is whole. */
export const engineSegmentBytes = 256 * 1024;
export const codeBytesMax = 16 * 1024 * 1024;
/** The encoded fields of an item's error, with its causes. */
export const errorFieldsBytesMax = 16 * 1024;
export const argsBytesMax = 64 * 1024;
/**
 * How many of a job's events one identity may write, unless it is the submitter: nobody fills a
 * ledger alone.
 */
export const eventsPerIdentityMax = eventsPerJobMax / 2;
/** How many peers of one identity may write to a job. */
export const actorsPerIdentityMax = 256;
/** How much of all ledgers one identity may fill. */
export const ledgerBytesPerIdentityMax = ledgerBytesMax / 2;
export const jobsPerIdentityMax = 1_000;
/** How many of them may be unfinished when the same identity submits another. */
export const jobsInFlightPerIdentityMax = 700;
/** Parts of one submitter's jobs whose labels a tab stores, whoever appended them. */
export const partsPerSubmitterMax = 60_000;
export const eventsPerBatchMax = 128;
export const batchesInFlightMax = 16;
/** How long to wait for acknowledgements before continuing with those received. */
export const ackWaitMs = 4_000;
export const jobsPublishEveryMs = 100;
export const jobsMax = 10_000;
/** Finished jobs that stay in memory. Others are archived once they have been unused for a while. */
export const recentJobsMax = 32;
export const archiveAfterMs = 10_000;
/** What one store keeps of usage statements. */
export const statementsMax = 20_000;
export const statementsBytesMax = 64 * 1024 * 1024;
export const statementRetentionMs = 400 * 86_400_000;
export const jobItemsMax = 10_000_000;
/** Files that all items of a job may read. */
export const sharedFilesMax = 100_000;
export const sharedFoldersMax = 200_000;
/** The objects that hold them, each of which is an entry in the manifest. */
export const sharedObjectsMax = 500;
/** Packs of shared files are read in blocks of this size. */
export const packBlockBytes = 64 * 1024;
/** Columns of a table that a manifest lists, and the total length of their names. */
export const tableColumnsMax = 2_000;
export const tableColumnCharsMax = 16_000;
/** A job's description: a sentence or two. */
export const purposeCharsMax = 300;
export const jobNameCharsMax = 200;
export const seedCharsMax = 200;
/** Of the name of a time zone or a locale. */
export const localSettingCharsMax = 100;
/** A job's priority among its submitter's own jobs ranges from minus this to this. */
export const priorityMax = 100;

// Shards (rule 13)
/**
 * Beyond these, a job is sharded even in a single group, so that its root ledger never fills up.
 */
export const directEventsMax = Math.min(eventsPerJobMax / 20, manifestsMax / 5);
export const directActorsMax = actorsPerJobMax / 4;
/** The least target duration of a part in a shard, whose results are delivered together anyway. */
export const shardPartTargetMs = 5_000;
/** A group loses its leases after this long without a heartbeat. */
export const heartbeatTimeoutMs = 30_000;
/**
 * The first standby takes over after this long without a response from home, the second after twice
 * as long, then a reader.
 */
export const takeoverAfterMs = 20_000;

// Execution
export const itemAttemptsMax = 3;
/** After this many failures an item fails permanently, whoever ran it. */
export const itemAttemptsOfAnyMax = 9;

// Results that are checked against each other (rule 14)
/** The most donors that a job may require to agree on an item. */
export const redundancyMax = 5;
/** The submitter's identity, and that of the donor which `--local` starts. */
export const ownMachinesMax = 2;
/** A disputed part is split into at most this many. */
export const splitFanOut = 16;
/** A job fails as nondeterministic once this many items in a row have. */
export const nondeterministicRunMin = 4;
/** It also does once most of its first 64, 128, 256... items have. */
export const nondeterministicItemsMin = 64;
/**
 * The probability that an honest donor of a flaky function is ever convicted in one ledger is below
 * this.
 */
export const falseConvictionRate = 1e-6;
/** How many donors one lane may have. */
export const laneAuthorsMax = 256;
/** The share of wrong results that an audit must detect. */
export const wrongMaxDefault = 0.01;
export const wrongMaxRange = [0.0001, 0.5] as const;
/** How many donors the audit of one job excludes. */
export const auditExcludedMax = 512;
/** An item fails after this many results that all differ. */
export const differingResultsMax = 5;
/**
 * A donor is trusted alone in a job after agreeing with others on this many parts, and how many of
 * those may be with the same partner.
 */
export const agreementsForTrustMin = 10;
export const agreementsPerPartnerMax = 5;
/** The share of unconfirmed results that is drawn at random and recomputed by another donor. */
export const spotCheckShare = 0.1;
/**
 * Sealed results that a tab holds while it waits for other donors. At this limit it computes no
 * more parts of such jobs.
 */
export const sealedAheadMax = 256;
export const sealedAheadBytesMax = 128 * 1024 * 1024;
/**
 * One donor's work on an item is cut into at most this many intervals, and at least half as many if
 * it has enough checkpoints.
 */
export const intervalsMax = 48;
/**
 * How often such an item is checkpointed. For a two-minute item, one interval plus the tail after
 * the last checkpoint is then 5 %.
 */
export const intervalMs = 4_000;
/** A submitter's module that compares results. It is part of the manifest. */
export const comparatorCharsMax = 16_000;
/** Identities that a manifest may list as `known`. */
export const knownDonorsMax = 64;

export const itemMsDefault = 60_000;
export const itemMsMax = 24 * 3_600_000;
/** The longest total time a job may ask for: a hundred years. */
export const jobTotalMsMax = 100 * 365 * 24 * 3_600_000;
/** The default and the maximum size of a WebAssembly memory. */
export const wasmMiBDefault = 1_024;
export const memoryMiBMax = 16_384;
/** Code that has crashed this many sandboxes on one machine is no longer run there. */
export const sandboxCrashesMax = 3;
/** An item that has run for less than this is stopped, not paused: another donor redoes it sooner. */
export const pausedItemMsMin = 2_000;
/** A run that stays paused for this long is dropped. Most owners leave again within minutes. */
export const pausedRunMsMax = 3_600_000;
/** Chromium lets a killed Worker that never yields go on for 2 s. This adds a margin. */
export const killedWorkerMsMax = 2_500;
/**
 * After this many interruptions an item goes only to members that usually stay idle for longer than
 * it has run.
 */
export const interruptionsMax = 3;
/** A job's memory, divided by this, limits an item and its result, within `itemMiBRange`. */
export const memoryPerItemSize = 4;
export const itemMiBRange = [16, 512] as const;
/** A donor budgets this many times the size of a large item and its result, for their copies. */
export const itemCopies = 8;
/** A state that a function saves itself. */
export const checkpointValueBytesMax = 16 * 1024 * 1024;
/** The full state of an unfinished item, or one increment. A larger state is not saved. */
export const stateBytesMax = 256 * 1024 * 1024;
/**
 * Length of a checkpoint chain (one full state plus increments). The next checkpoint must then be a
 * full state.
 */
export const checkpointChainMax = 64;
export const logBytesPerPartMax = 64 * 1024;
export const jobLifeMsDefault = 14 * 24 * 3_600_000;
export const jobLifeMsMax = 90 * 24 * 3_600_000;
export const expiryGraceMs = 24 * 3_600_000;
/** Nothing expires for this long after a clock has jumped: time to notice it over a weekend. */
export const clockJumpWaitMs = 3 * 24 * 3_600_000;

// Services
export const servicesMax = 256;
/** Those that users' programs register in one tab. */
export const userServicesMax = 64;
export const resourcesPerServiceMax = 32;
/** The encoded value of a user's request, or of its reply. */
export const userValueBytesMax = 4 * 1024 * 1024;
export const userRequestTimeoutMs = 30_000;
/** The values of the storage service take at most this much, and this share of a donor's limit. */
export const storedValuesBytesMax = 128 * 1024 * 1024;
export const storedValuesShare = 1 / 8;

// Releases (rule 12)
/**
 * Ranges of received items in one retention record. The shortest ones wait until their gaps have
 * closed.
 */
export const receivedRangesMax = 48;
/** Cancelled or deleted jobs and files of one identity that stores remember. */
export const deletionsPerIdentityMax = 10_000;
export const retentionRecordsMax = 50_000;

// Abuse
/** Entries in the operator's deny list. */
export const denyEntriesMax = 2_000;
export const denyListBytesMax = 512 * 1024;
/** A donor's abuse report, without its signature. */
export const reportBytesMax = 8 * 1024;
/** Reports queued for the server; beyond this the oldest is dropped. */
export const reportsWaitingMax = 64;
/** How often a tab requests the deny list from the server. */
export const denyListFetchEveryMs = 300_000;
