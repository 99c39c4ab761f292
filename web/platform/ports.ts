// The kernel's ports. Everything non-deterministic comes through them: time, randomness, network,
// storage. Contract suites (web/kernel/testing/*-contract.ts) check the real, in-memory and
// simulated implementations.
import type { Transfer } from '../protocol/jobs/activity.ts';
import type { Runtime } from '../protocol/jobs/runtimes.ts';
import type { Outcome } from '../lib/outcome.ts';
import type { GroupId, IdentityId, JobId, PeerId, StoreId } from '../lib/ids.ts';
import type { LinkRoute, Obstacle } from '../protocol/contracts/network.ts';
import type { MachineSignals } from '../protocol/contracts/resources.ts';
import type { SignedDenyList, SignedReport } from '../protocol/operator/deny-list.ts';
import type { SchedulingDecision } from '../protocol/jobs/scheduling-decisions.ts';
import type { ListKind } from '../protocol/operator/signed-lists.ts';
import type { Layer } from '../protocol/jobs/syscall-layer-types.ts';
import type { MemoryUse } from '../protocol/sandbox/memory-use.ts';
import type {
  FileRange,
  ProbeMeasurement,
  SavedStateChunk,
  SaveOptions,
  SandboxEvent,
  SandboxJob,
  SandboxSpan,
} from '../protocol/sandbox/sandbox-types.ts';
import type { TrackerFrame, TrackerRequest } from '../protocol/signaling/tracker.ts';
import type { WebKitSupport } from '../protocol/donors/offer.ts';

export type Cancel = () => void;

/**
 * Time. A callback never runs before `after` has returned; callbacks due at the same time run in
 * the order in which they were set.
 */
export interface Clock {
  /** Monotonic milliseconds, from an arbitrary origin. */
  now(): number;
  /** Milliseconds since 1970, which may be wrong: data is deleted only by the `ExpiryClock`. */
  wall(): number;
  /**
   * The earlier of this machine's time and the site's; undefined while the site's is unknown.
   * Absent where there is no site.
   */
  earliestWall?(): number | undefined;
  /** Runs `run` once, after at least `ms`. Cancelling twice, or after it has run, does nothing. */
  after(ms: number, run: () => void): Cancel;
}

/** Randomness. `bytes` is suitable for ids and keys. */
export interface Random {
  bytes(length: number): Uint8Array<ArrayBuffer>;
  /** Uniform in [0, 1): for pauses and choices, not for secrets. */
  fraction(): number;
}

/** SHA-256. The bytes may be reused as soon as `sha256` has returned its promise. */
export interface Digest {
  sha256(bytes: Uint8Array): Promise<Uint8Array<ArrayBuffer>>;
}

/**
 * Erasure coding (lib/erasure). The caller checks sizes and passes enough slices. Rejects with a
 * FaultError if coding is unavailable or takes too long.
 */
export interface Coder {
  /**
   * The n slices of a segment, each `sliceBytes(segment.length, k)` long: 0..k-1 are the
   * zero-padded segment, the rest parity. The segment is not modified; slices may be views of it or
   * share buffers. Slice i does not depend on n, except on whether n exceeds 16.
   */
  encode(segment: Uint8Array, k: number, n: number): Promise<Uint8Array[]>;
  /**
   * Recovers the slices at the `wanted` indexes (data or parity), in that order, from exactly k
   * slices. The inputs are not modified, and may be returned.
   */
  recover(
    slices: ReadonlyMap<number, Uint8Array>,
    k: number,
    n: number,
    wanted: readonly number[],
  ): Promise<Uint8Array[]>;
}

/** The identity's key. `sign` uses a non-extractable key. Signatures are 64 bytes (Ed25519). */
export interface Signer {
  readonly identity: IdentityId;
  sign(bytes: Uint8Array): Promise<Uint8Array<ArrayBuffer>>;
  verify(identity: IdentityId, bytes: Uint8Array, signature: Uint8Array): Promise<boolean>;
  /**
   * 32 bytes that only this identity can derive, and that are the same each time. A signature would
   * not do, because Safari's are random.
   */
  keyedHash(bytes: Uint8Array): Promise<Uint8Array<ArrayBuffer>>;
}

/**
 * One plane of a link. Messages arrive intact, once and in order until the link closes; later ones
 * are dropped. Sending more than `messageBytesMax` is a bug and throws. The sender may reuse its
 * buffer once `send` returns; the listener owns what it receives.
 */
export interface Channel {
  readonly messageBytesMax: number;
  send(message: Uint8Array): void;
  /** Bytes accepted by `send` and not yet handed to the network. */
  bufferedBytes(): number;
  /** Calls `run` once, asynchronously, when `bufferedBytes` is at most `low` or the link closes. */
  whenBelow(low: number, run: () => void): void;
  /** Sets the only listener. Earlier messages are buffered for it. */
  onMessage(listen: (message: Uint8Array) => void): void;
}

/**
 * A connection between two peers, with two planes. The transport proves only `binding`; the
 * handshake authenticates the peer.
 */
export interface Link {
  /** The address that was dialled, or that the dialler claims. The handshake verifies it. */
  readonly remote: PeerId;
  /** True on the side that dialled. */
  readonly dialled: boolean;
  /**
   * The same bytes on both sides, and different for every link (the two DTLS fingerprints, sorted,
   * or the public values of a relayed link's key exchange).
   */
  readonly binding: Uint8Array;
  /** The link passes through the server, so any other link to that peer is preferred. */
  readonly isFallback?: boolean;
  readonly control: Channel;
  readonly data: Channel;
  /** The current route; null while unknown. Absent if the transport has only one kind of route. */
  route?(): Promise<LinkRoute | null>;
  close(): void;
  /**
   * Runs once, asynchronously, on both sides, even if the remote peer vanished or the link is
   * already closed.
   */
  onClose(run: () => void): void;
}

/** Opens links. `start` and `stop` may be called twice, and `start` again after `stop`. */
export interface Transport {
  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>>;
  /** An open link, or a fault within `connectTimeoutMs`. */
  dial(peer: PeerId): Promise<Outcome<Link>>;
  /**
   * Like `dial`, but through the server, because a direct link to `peer` opened and then stalled.
   * Absent if there is no second route.
   */
  dialFallback?(peer: PeerId): Promise<Outcome<Link>>;
  /** Whether `dial` can currently reach a new peer. Existing links do not depend on it. */
  introduces(): boolean;
  /**
   * Like `dial`, but other members carry the offer and the answer. They can break the link but not
   * hijack it, because the handshake authenticates its ends.
   */
  dialThrough(
    peer: PeerId,
    carry: (offer: string) => Promise<Outcome<string>>,
  ): Promise<Outcome<Link>>;
  /**
   * Answers an offer that members forwarded here. The link is passed to `onLink` once it is open.
   */
  answer(peer: PeerId, offer: string): Promise<Outcome<string>>;
  /** Why the last dial that found no route failed; null if unknown. */
  obstacle?(): Obstacle | null;
  stop(): void;
}

export interface DirectoryEntry {
  readonly peer: PeerId;
  readonly store: StoreId | null;
}

export interface DirectoryJoin {
  readonly network: string;
  readonly peer: PeerId;
  readonly identity: IdentityId;
  readonly store: StoreId | null;
  /** The store's previous group, to which the directory returns it. */
  readonly lastGroup: GroupId | null;
  /** Signs the directory's challenge, so that no peer can join under another's id. */
  prove(challenge: Uint8Array): Promise<Uint8Array>;
}

/** A group's relation to other groups. */
export interface Neighbourhood {
  /** Groups that were merged into this one. */
  readonly absorbed: readonly GroupId[];
  /**
   * A few other groups of the network, and whom to dial in each. Neighbours are mutual, and connect
   * all groups.
   */
  readonly neighbours: readonly { readonly group: GroupId; readonly contacts: readonly PeerId[] }[];
}

export interface DirectoryListener {
  /** Called after every connection, with the group and its other online members. */
  welcome(
    group: GroupId,
    members: readonly DirectoryEntry[],
    siteVersion: string,
    around: Neighbourhood,
  ): void;
  /** The group was merged into another, or split: this tab is in `group` from now on. */
  moved(group: GroupId, members: readonly DirectoryEntry[], around: Neighbourhood): void;
  /** The neighbourhood has changed; this replaces the previous one. */
  around(around: Neighbourhood): void;
  joined(entry: DirectoryEntry): void;
  /** That peer's socket closed. It may still be alive: probe it. */
  left(peer: PeerId): void;
  state(state: 'up' | 'down' | 'refused', reason: string): void;
}

export interface TrackerListener {
  /**
   * Called after every attempt to connect, and on every loss. The tracker remembers nothing of an
   * earlier connection.
   */
  state(online: boolean): void;
  frame(frame: TrackerFrame): void;
}

/** The tracker, over the directory's connection. */
export interface TrackerPort {
  /** Sets the only listener. A directory that is started without one does not use the tracker. */
  listen(listener: TrackerListener | undefined): void;
  /** Requests arrive in order, or are dropped while offline. */
  send(request: TrackerRequest): void;
}

/**
 * The signaling server's group directory. It reconnects automatically, and running work continues
 * without it.
 */
export interface Directory {
  readonly tracker?: TrackerPort;
  start(join: DirectoryJoin, listener: DirectoryListener): void;
  stop(): void;
}

export const tables = [
  'meta',
  'objects', // object manifests by object id
  'slices', // SHA-256 of the bytes -> bytes
  'jobs', // signed job manifests by job id
  'events', // `${jobId}/${eventId}` -> event bytes
  'records', // records by record id
  'locks', // record id -> lock state
] as const;
export type Table = (typeof tables)[number];

export type WriteOp =
  | { readonly table: Table; readonly key: string; readonly value: unknown }
  | {
      readonly table: Table;
      readonly key: string;
      readonly value?: undefined;
      readonly delete: true;
    };

export interface WriteOptions {
  /** The write may resolve before it is durable, and a crash or a failing disk may then lose it. */
  readonly transient?: boolean | undefined;
  /**
   * The write may wait briefly to share the next one's transaction, and its outcome. Only for
   * deletions, which cannot make the other fail for lack of space.
   */
  readonly deferrable?: boolean | undefined;
}

/**
 * A durable map from (table, key) to values that can be cloned. `write` is atomic, and durable when
 * it resolves. It fails with 'storage' when the disk is full or the database refuses. Reads see
 * every write that resolved before them.
 */
export interface Storage {
  readonly store: StoreId;
  /** False if nothing outlives the page, as in a private window. Such a peer offers no storage. */
  readonly durable: boolean;
  get(table: Table, key: string): Promise<Outcome<unknown>>;
  /** Entries whose key starts with `prefix`, by key order. */
  entries(table: Table, prefix: string): Promise<Outcome<readonly (readonly [string, unknown])[]>>;
  /** Keys only, by key order. */
  keys(table: Table, prefix: string): Promise<Outcome<readonly string[]>>;
  write(ops: readonly WriteOp[], options?: WriteOptions): Promise<Outcome<void>>;
  /** Bytes used and allowed by the host, both estimates, and whether writes are known to fail. */
  estimate(): Promise<{ usedBytes: number; quotaBytes: number; refusesWrites?: boolean }>;
  close(): void;
}

/** Runs untrusted code: one frame, one Worker, one job at a time. It can always be killed. */
export interface SandboxInstance {
  /** Runs the items of `span` in order, one span at a time. Events go to the `SandboxHost`. */
  run(span: SandboxSpan): void;
  /**
   * A hint, between spans: the next one's `restored` will begin with these very arrays, so they can
   * be restored now. Resolves when that is done, or is taking long. Never rejects.
   */
  preload?(chunks: readonly Uint8Array[]): Promise<void>;
  /**
   * Saves the state of the running item of a stoppable program. Undefined if the item has ended,
   * its state is too large, or the job saves its own state. With `stay` the item remains paused; a
   * sandbox that does not pause promptly is killed.
   */
  save(stay: boolean, options?: SaveOptions): Promise<SavedStateChunk | undefined>;
  /**
   * Replaces the layers between the job's programs and their machine, also for the running item.
   * Only for compiled programs.
   */
  setLayers(layers: readonly Layer[]): void;
  /**
   * Asks the code to wait at its next chance: at the latest when it has loaded or finished its item.
   * The listener is called once it does, and its time limit then stands still. Undefined lets it go
   * on. Hostile code can pretend, so a throttle must soon be lifted, or followed by `pause`.
   */
  throttle?(onSuspended: (() => void) | undefined): void;
  /**
   * Suspends the running span. False if it has not
   * verifiably stopped in time: it is then killed, as by `kill`. Events may arrive until this
   * resolves. While paused, no job code runs, no time counts for the item, and `save` still works.
   * A paused sandbox that shows activity or is lost ends with a 'dead' event.
   */
  pause(): Promise<boolean>;
  /** Continues after `pause` has resolved. */
  resume(): void;
  /**
   * Between spans of a job that `isRewindable`: undoes what the job has done, unless it is hostile.
   * Undefined if that is not possible; the sandbox is then killed.
   */
  rewind?(): Promise<LoadNextJob | undefined>;
  /** No event follows. The code stops at once, or within the time for a pause. Idempotent. */
  kill(): void;
}

/**
 * Like `Sandbox.open`, in a sandbox that has just been rewound. The job must have the same runtime,
 * memory limit, packages and code cache as the last.
 */
export type LoadNextJob = (job: SandboxJob, host: SandboxHost) => void;

/** The callbacks of a sandbox's owner. */
export interface SandboxHost {
  event(event: SandboxEvent): void;
  /**
   * Processor measurements taken during spans. Untrusted code runs on the same thread and could
   * fake them.
   */
  probe?(reading: ProbeMeasurement): void;
  /**
   * Reads a range of one of the job's shared files, as chunks that must not be modified. Absent if
   * the job has none.
   */
  read?(range: FileRange): Promise<Outcome<readonly Uint8Array[]>>;
  /**
   * The sandbox takes more memory. With `grant`, it is blocked until that is called, and no time
   * counts for its item. Absent: everything is granted.
   */
  grow?(use: MemoryUse, grant?: () => void): void;
  /** Sandboxes with the same key share compiled code, so they must trust each other. */
  readonly codeCacheKey?: string | undefined;
}

/** This tab's copy of an engine, as the segments that tabs pass to each other. */
export interface SharedEngine {
  /** Differs between builds of the engine. */
  readonly id: string;
  /** From the site: the start of each segment's SHA-256, in hex. */
  readonly hashes: readonly string[];
  isComplete(): Promise<boolean>;
  /** Waits for the segment while the engine is being fetched. Undefined if it does not come. */
  read(index: number): Promise<Uint8Array | undefined>;
  /** This and `write` are for the `fromPeers` of `Sandbox.fetchEngine`. */
  missingSegments(): number[];
  write(index: number, bytes: Uint8Array): void;
}

export interface Sandbox {
  /**
   * Loads the job's code; the first event is 'ready' or 'failed'. Faults: 'overloaded', 'internal';
   * 'not-found' if the site or the browser has no engine for the code,
   * 'unreachable' if the site does not respond.
   */
  open(job: SandboxJob, host: SandboxHost): Promise<Outcome<SandboxInstance>>;
  /**
   * Downloads what `open` would have to for this runtime, and fails as it would. There is no
   * progress if the engine is already here. Before it asks the site for anything, it awaits
   * `fromPeers`, unless an earlier call is still under way.
   */
  fetchEngine?(
    runtime: Runtime,
    onProgress: (progress: Transfer) => void,
    fromPeers?: () => Promise<void>,
  ): Promise<Outcome<unknown>>;
  /** How much `fetchEngine` would download. */
  missingEngineBytes?(runtime: Runtime): Promise<number>;
  /** Reports the size of everything that it downloads from the site. */
  watchDownloads?(listener: (bytes: number) => void): Cancel;
  /** Undefined if the runtime needs no download, or each tab is to get it from the site. */
  sharedEngine?(runtime: Runtime): SharedEngine | undefined;
  /** Whether the runtime's engine has recently failed to start, so that `open` would refuse. */
  lacksEngine?(runtime: Runtime): boolean;
  /** Undefined in other browsers. */
  webKit?(): WebKitSupport | undefined;
  /** Keeps one empty frame warm, or drops it. */
  warm(on: boolean): void;
  /**
   * While the machine's user is away, code may take 2 s to stop if that saves work. Ending the
   * grace also hastens the stops that are under way.
   */
  allowGrace?(on: boolean): void;
  /**
   * Merges a stoppable program's saved chunks, from index `from` on, into one: a full state if that
   * is 0, otherwise an increment. It needs no instance. Undefined if they cannot be merged.
   */
  mergeChunks?(chunks: readonly Uint8Array[], from: number): Promise<Uint8Array | undefined>;
}

export interface MachineListener {
  /** User input in any tab of this profile. Called immediately, not batched. */
  input(): void;
  visible(visible: boolean): void;
  /** `signals()` has changed. */
  signals(): void;
  /** A frame of this page took this long to draw. */
  slow(ms: number): void;
}

/** Information about the machine. Optional members are missing in some browsers. */
export interface Machine {
  /** The kind of browser, such as 'Firefox'. Absent outside one. */
  readonly browser?: string;
  readonly cores: number;
  /** Null if the browser does not report it. */
  readonly memoryMiB: number | null;
  /** One listener at a time. */
  watch(listener: MachineListener): Cancel;
  visible(): boolean;
  /** Each field is null while it is not known. */
  signals?(): MachineSignals;
  /** Minutes by which the machine's own time is ahead of UTC. */
  utcOffsetMinutes?(): number;
  /**
   * Computes for `ms` on a spare thread, to measure how much processor time one more worker would
   * get. Concurrent calls use a thread each. Undefined on failure.
   */
  scout?(ms: number): Promise<ProbeMeasurement | undefined>;
}

/** A tab's client for the site's operator. The caller verifies what it returns. */
export interface OperatorClient {
  /** Signs the deny list and the access list. Null while the site has no operator. */
  readonly key: IdentityId | null;
  /** Asks the site for `key` again. It stays as it is unless the site names one. */
  refreshKey(): Promise<void>;
  /** The site's current list; null if it has none. Faults: 'unreachable', 'malformed'. */
  fetchList(kind: ListKind): Promise<Outcome<SignedDenyList | null>>;
  /**
   * Submits an abuse report. Faults: 'unreachable' and 'overloaded' may be retried; 'refused' may
   * not.
   */
  sendReport(report: SignedReport): Promise<Outcome<void>>;
}

export interface Contribution {
  parts: number;
  items: number;
  /** The number of those items that failed. */
  failed: number;
  cpuMs: number;
}

export interface Platform {
  readonly clock: Clock;
  /** The kernel adds its work to these totals, which so outlive its restarts. */
  readonly contribution?: Contribution;
  readonly random: Random;
  readonly digest: Digest;
  readonly coder: Coder;
  readonly signer: Signer;
  readonly storage: Storage;
  readonly transport: Transport;
  readonly directory: Directory;
  readonly sandbox: Sandbox;
  readonly machine: Machine;
  /** Absent where there is no site: then nothing is denied, and there are no reports. */
  readonly operator?: OperatorClient;
  /**
   * 'leader' is the leader tab of this profile's store. 'second' is any other tab of the profile,
   * which neither stores nor donates. 'store' is a store node, which stores the data of every group
   * without donating.
   */
  readonly profileRole?: 'leader' | 'second' | 'store';
  /** Whether the peer closes its links while nothing needs it, so that its machine can sleep. */
  readonly mayGoDormant?: boolean;
  /** Receives every scheduling decision, in simulations and tests. */
  readonly trace?: (job: JobId, decision: SchedulingDecision) => void;
  /** Logs a bug or an unexpected external event. Never throws. */
  report(level: 'info' | 'warning' | 'bug', message: string, detail?: unknown): void;
}
