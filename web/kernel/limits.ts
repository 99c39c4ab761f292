// Every limit of the kernel, with its unit last in the name. Both sides of a link rely on some of them: changing those changes the protocol.

/** Wire versions spoken: N and N-1. */
export const wireVersion = 1;
export const wireVersionMin = 1;
/** The wire version and the latest manifest version. A kernel in Node joins only a site that has the same. */
export const protocolVersion = `${wireVersion}.3`;

// Group and membership (rule 15 of docs/architecture.md, as every "rule N" in the code)
export const groupPeersMax = 24;
export const linksMin = 3;
export const probeEveryMs = 500;
export const probePeers = 2;
export const suspectAfterMs = 2_000;
export const goneAfterMs = 10_000;
export const linkFillEveryMs = 350;
export const connectTimeoutMs = 8_000;

// Groups
/** Members of a group that keep a link to each neighbouring group. */
export const bridgesPerNeighbour = 2;
/** How often the two ends of a bridge talk. */
export const bridgeBeatMs = 2_000;
/** A bridge that has heard nothing for this long is given up. */
export const bridgeLostMs = 3 * bridgeBeatMs;
/** If a member that should be a bridge has not become one after this time, the next member becomes one too. */
export const bridgeGraceMs = 6_000;
/** How often a bridge reports to its own group when nothing changes. */
export const neighbourNewsEveryMs = 10_000;
/** With fewer reachable neighbours than this, neighbours of neighbours are used as well. */
export const neighboursMin = 2;
/** When to forget a neighbour that the directory no longer names and nobody hears from. */
export const neighbourForgottenMs = 60_000;
/** When to close an unused link to another group. */
export const foreignLinkIdleMs = 30_000;

// Boot
/** The tab starts after this time even if a service is still reading its store, which may hold ten thousand jobs. */
export const storeReadMsMax = 8_000;
/** On a busy machine reading a store takes seconds. */
export const serviceStartMsMax = 20_000;
export const serviceStopMsMax = 3_000;

// Messages
/** An encoded control message. It is sent in pieces when the channel takes less. */
export const bodyBytesMax = 4 * 1024 * 1024;
export const buffersPerMessageMax = 64;
export const bufferBytesMax = 64 * 1024 * 1024;
/** Bytes of unfinished inbound buffers on one link. */
export const inboundBytesPerLinkMax = 128 * 1024 * 1024;
/** The same over all links of a tab. */
export const inboundBytesMax = 512 * 1024 * 1024;
/** How many bytes a sender may stream before the other side agrees, on each link. */
export const eagerBytesMax = 1024 * 1024;
export const requestsPerLinkMax = 512;
export const outboundMessagesPerLinkMax = 2_048;
export const outboundControlBytesMax = 32 * 1024 * 1024;
export const callTimeoutMs = 5_000;
export const callTimeoutMsMax = 600_000;
/** For data that may come over a slow line. If nothing moves any more, the call fails much sooner. */
export const slowLineMsMax = callTimeoutMsMax;
export const dataChunkBytes = 64 * 1024;
/** A chunk is as long as what the link sends in `dataChunkMs`, within these limits, starting with `dataChunkBytesStart`. */
export const dataChunkMs = 50;
export const dataChunkBytesMin = 8 * 1024;
export const dataChunkBytesStart = 16 * 1024;
/** How full the data channel is kept: as much as it sends in `dataBufferedMs`, within these limits, starting with `dataBufferedBytesStart`. */
export const dataBufferedMs = 200;
export const dataBufferedBytesMin = 256 * 1024;
export const dataBufferedBytesStart = 1024 * 1024;
export const dataBufferedBytesMax = 3 * 1024 * 1024;
export const controlBufferedBytesMax = 1024 * 1024;
export const controlBufferedBytesLow = 256 * 1024;

// Links
export const linksMax = groupPeersMax * 4;
/** Links that are not proven yet. */
export const handshakesMax = 64;
export const handshakeTimeoutMs = 5_000;
/** What may arrive on a link before its handshake is done. */
export const heldBytesMax = 4 * 1024 * 1024;
export const heldMessagesMax = 1_024;
/** How long to wait before closing a link, so that the goodbye gets through. */
export const byeGraceMs = 250;
/** How often to check whether a second link to the same peer is idle and can be closed; after `retireMsMax` it is closed in any case. */
export const retireEveryMs = 1_000;
export const retireMsMax = 15_000;
/** How long to wait after a failed dial before dialling that peer again. */
export const redialAfterMs = 1_000;
export const framesPerLinkPerSecondMax = 10_000;
export const framesPerLinkBurstMax = 20_000;

// Introductions by members, while the server is away
/** Of an offer or an answer: a session description. */
export const offerCharsMax = 16 * 1024;
/** How long to wait for a neighbour to say whether it reaches somebody. */
export const reachTimeoutMs = 1_000;
/** How many offers a tab carries or answers at once, and how many of them for one neighbour. */
export const introductionsMax = 32;
export const introductionsPerPeerMax = 8;

// Relay by one hop
/** Buffers of one relayed message, all together: the largest segment. */
export const relayBytesMax = 16 * 1024 * 1024;
/** For larger buffers a direct link is tried first. */
export const relayFirstBytesMax = 64 * 1024;
export const relayBytesPerSecondMax = 4 * 1024 * 1024;
export const relayFramesPerSecondMax = 500;
export const relayTransferMsMax = 30_000;
export const relaySendersMax = 4_096;
/** By how many places relayed frames of one sender may overtake each other. */
export const relayWindowFrames = 1_024;
export const relayedRequestsPerPeerMax = 64;

// Objects
export const segmentBytes = 1024 * 1024;
/** A segment that holds one very large item may be this long. */
export const segmentBytesMax = 16 * 1024 * 1024;
export const objectSegmentsMax = 4_096;
/** Slices of one segment: what GF(16) reaches. */
export const slicesPerSegmentMax = 16;
/** Stores a manifest names. */
export const objectHoldersMax = 16;
/** Codings of one object that are remembered: the original one, the one it is being moved from, and the one it is being moved to. */
export const codingsPerObjectMax = 3;
/** Objects up to this size are copied whole: for them messages cost more than bytes. */
export const smallBytesMax = 64 * 1024;
/** Bytes are hashed in leaves of this length. */
export const leafBytes = 256 * 1024;
/** How many segments of one put are sent to their stores at the same time. */
export const putSegmentsInFlightMax = 4;
/** Of a small object (k = 1). */
export const copiesMax = 6;
export const bundleObjectsMax = 20_000;
export const bundleHeaderBytesMax = 32 * 1024 * 1024;

/** Objects that one store knows. */
export const manifestsMax = 50_000;

// Holdings, repair and re-coding
/** How many slots others remember for one identity, for all identities together, and how many are reserved for each. */
export const holdingsPerIdentityMax = 100_000;
export const holdingsAllMax = 400_000;
export const holdingsPerIdentityShare = 8_192;
/** How often to check with each member that what we know of its store is right. A lost message usually shows earlier, with the next change. */
export const holdingsCheckEveryMs = 60_000;
/** How fast repair may send and fetch, so that jobs' data goes first; and how much at once. */
export const repairBytesPerSecond = 8 * 1024 * 1024;
export const repairBurstBytes = 2 * 1024 * 1024;
/** How long the group must have been large enough for a higher k before objects are coded anew. */
export const recodeUpAfterMs = 600_000;
/** How long a slot must have been unneeded before it is dropped: whoever made it unneeded may leave again. */
export const releaseAfterMs = 60_000;

// Queue (rules 2 to 7)
export const holdersMax = 6;
export const leaseMs = 10_000;
/** The owner stops after this share of the lease, so that it never works without one. */
export const leaseOwnerShare = 0.8;
export const leaseRenewEveryMs = 2_500;
export const holdersLostMs = 5_000;
export const claimRetryMsMax = 120;
export const recordsPerJobMax = 100_000;
export const recordItemsMax = 1_000_000;
/** What a part is sized for. */
export const partTargetMs = 1_000;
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
 * When a job has ended, fewer events are packed too, because single events are read three times as slowly when a page starts.
 */
export const eventsPerLastSnapshotMin = 4;
/** Events of all jobs held in memory: some 1 200 000 parts. */
export const ledgerBytesMax = 512 * 1024 * 1024;
export const actorsPerJobMax = 1_024;
/** How far beyond the first missing event of a peer its later events are kept. This keeps vector clocks short. */
export const eventsAheadMax = 1_024;
export const settingsPerJobMax = 3_000;
/** Of these, appends to an open job. */
export const appendsPerJobMax = 2_000;
/** How many of a job's events one identity may write, unless it is the submitter: nobody fills a ledger alone. */
export const eventsPerIdentityMax = eventsPerJobMax / 2;
/** How many peers of one identity may write to a job. */
export const actorsPerIdentityMax = 256;
/** How much of all ledgers one identity may fill. */
export const ledgerBytesPerIdentityMax = ledgerBytesMax / 2;
export const jobsPerIdentityMax = 1_000;
/** How many of them may be unfinished when their submitter brings another. */
export const jobsInFlightPerIdentityMax = 700;
/** Parts of one submitter's jobs that a tab keeps labels of, whoever appended them. */
export const partsPerSubmitterMax = 60_000;
/** Events written within this time are sent together. */
export const eventBatchMs = 3;
export const eventsPerBatchMax = 128;
export const batchesInFlightMax = 16;
/** How long to wait for acknowledgements before going on with those that came. */
export const ackWaitMs = 4_000;
export const jobsPublishEveryMs = 100;
export const jobsMax = 10_000;
export const jobItemsMax = 10_000_000;
/** Files that all items of a job may read. */
export const sharedFilesMax = 500;
/** Columns of a table that a manifest names, and the letters of all their names. */
export const tableColumnsMax = 2_000;
export const tableColumnCharsMax = 16_000;
/** What a job is for, in a sentence or two. */
export const purposeCharsMax = 300;
export const jobNameCharsMax = 200;
export const seedCharsMax = 200;
/** The highest priority of a job among its submitter's own, and the lowest below 0. */
export const priorityMax = 100;

// Shards (rule 13)
/** Beyond these, a job is sharded even in a single group, so that its root ledger never fills up. */
export const directEventsMax = Math.min(eventsPerJobMax / 20, manifestsMax / 5);
export const directActorsMax = actorsPerJobMax / 4;
/** What a part of a sharded job is sized for. Longer parts would make small jobs wait. */
export const shardPartTargetMs = 5_000;
/** A group loses its leases after this long without a heartbeat. */
export const heartbeatTimeoutMs = 30_000;
/** The first standby takes over after this long without an answer from home, the second after twice as long, then a reader. */
export const takeoverAfterMs = 20_000;

// Execution
export const itemAttemptsMax = 3;
/** After this many failures an item fails for good, whoever ran it. */
export const itemAttemptsOfAnyMax = 9;

// Answers that are checked against each other (rule 14)
/** The most people that a job may ask to agree on an item. */
export const redundancyMax = 5;
/** A disputed part is split into at most this many. */
export const splitFanOut = 16;
/** A job fails as nondeterministic once most of its first 64, 128, 256... items have. */
export const nondeterministicItemsMin = 64;
/** The probability that an honest donor of a flaky function is ever convicted in one ledger is below this. */
export const falseConvictionRate = 1e-6;
/** How many donors one lane may have. */
export const laneAuthorsMax = 256;
/** The share of wrong results that an audit must detect. */
export const wrongMaxDefault = 0.01;
export const wrongMaxRange = [0.0001, 0.5] as const;
/** How many donors the audit of one job excludes. */
export const auditExcludedMax = 512;
/** After so many answers that all differ, an item fails. */
export const differingMax = 5;
/** Who has agreed with others in this many parts of a job is believed alone there, and how many of them may be with one and the same person. */
export const agreedMin = 10;
export const agreedWithOneMax = 5;
/** The share of lone answers that somebody else computes as well, drawn by chance. */
export const checkedShare = 0.1;
/** How many sealed answers a tab keeps while it waits for others. With more, it computes nothing further of such jobs. */
export const sealedAheadMax = 256;
/** One person's work on an item is cut into at most this many intervals, and at least half as many if it has enough checkpoints. */
export const intervalsMax = 48;
/** How often such an item is saved: of two minutes, one interval and the rest after the last checkpoint are then 5 %. */
export const intervalMs = 4_000;
/** A submitter's module that compares results. It is part of the manifest. */
export const comparatorCharsMax = 16_000;
/** How many people a manifest may name as known. */
export const knownPeopleMax = 64;

export const itemMsDefault = 60_000;
export const itemMsMax = 24 * 3_600_000;
/** The longest total time a job may ask for: a hundred years. */
export const jobTotalMsMax = 100 * 365 * 24 * 3_600_000;
/** How large a WebAssembly memory may grow when the job does not say, and the most that it may say. */
export const wasmMiBDefault = 1_024;
export const memoryMiBMax = 16_384;
/** After taking down this many sandboxes on one machine, code is no longer run there. */
export const takedownsMax = 3;
/** After this many interruptions an item goes only to members that usually stay idle for longer than it has run. */
export const interruptionsMax = 3;
export const resultItemBytesMax = 16 * 1024 * 1024;
/** The state of an unfinished item, or what has changed since the one before. An item with more is not saved. */
export const stateBytesMax = 256 * 1024 * 1024;
/** A whole state, and what has changed since: after so many pieces the next one has to be whole. */
export const statePiecesMax = 64;
export const logBytesPerPartMax = 64 * 1024;
export const jobLifeMsDefault = 14 * 24 * 3_600_000;
export const jobLifeMsMax = 90 * 24 * 3_600_000;
export const afterLifeMs = 24 * 3_600_000;

// Abuse
/** What an operator may deny at once. */
export const denyEntriesMax = 2_000;
export const denyListBytesMax = 512 * 1024;
/** A report of a donor, before it is signed. */
export const reportBytesMax = 8 * 1024;
/** How many reports wait for the server; beyond that the oldest is dropped. */
export const reportsWaitingMax = 64;
/** How often a tab asks the server for the deny list, and how often another tab. */
export const denyListFetchEveryMs = 300_000;
export const denyListAskEveryMs = 60_000;
