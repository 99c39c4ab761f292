// The ports. Everything that may differ between two runs of the kernel comes through here: time, randomness, network, storage. Each port has a
// contract suite (web/kernel/testing/*-contract.ts) that the real, the in-memory and the simulated version all pass.
import type { Outcome } from './lib/outcome.ts';
import type { GroupId, IdentityId, PeerId, StoreId } from './lib/ids.ts';
import type { LinkRoute, Obstacle } from './protocol/contracts/network.ts';
import type { MachineSignals } from './protocol/contracts/resources.ts';
import type { SignedDenyList, SignedReport } from './protocol/deny-list.ts';
import type { ListKind } from './protocol/operator-lists.ts';
import type { Layer } from './lib/layer.ts';
import type { EngineKind, FileRange, ProbeReading, SavedPiece, SandboxEvent, SandboxJob, SandboxSpan } from './protocol/sandbox.ts';
import type { TrackerFrame, TrackerRequest } from './protocol/tracker.ts';

export type Cancel = () => void;

/** Time. A callback never runs before `after` has returned; callbacks due at the same time run in the order in which they were set. */
export interface Clock {
  /** Milliseconds on a clock that only moves forward and starts anywhere. */
  now(): number;
  /** Milliseconds since 1970 by the person's clock, which may be wrong: for display and expiry only. */
  wall(): number;
  /** Runs `run` once, after at least `ms`. Cancelling twice, or after it has run, does nothing. */
  after(ms: number, run: () => void): Cancel;
}

/** Randomness. `bytes` is fit for ids and keys. */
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
 * Erasure coding (lib/erasure). The caller checks sizes and gives enough slices. Rejects with a FaultError when coding cannot run here, or takes too
 * long.
 */
export interface Coder {
  /**
   * The n slices of a segment, each `sliceBytes(segment.length, k)` long: 0..k-1 are the segment cut and filled up with zeros, the rest
   * parity. The segment is not changed; slices may be views of it, and of buffers they share. Slice i depends on the segment, k and i
   * alone while n <= 16, and again beyond.
   */
  encode(segment: Uint8Array, k: number, n: number): Promise<Uint8Array[]>;
  /** From exactly k slices by index, the slices at `wanted` indexes (data or parity), in that order. What was given is not changed, and may be given back. */
  recover(slices: ReadonlyMap<number, Uint8Array>, k: number, n: number, wanted: readonly number[]): Promise<Uint8Array[]>;
}

/** The identity's key. `sign` uses a working key that cannot be read out. Signatures are 64 bytes (Ed25519). */
export interface Signer {
  readonly identity: IdentityId;
  sign(bytes: Uint8Array): Promise<Uint8Array<ArrayBuffer>>;
  verify(identity: IdentityId, bytes: Uint8Array, signature: Uint8Array): Promise<boolean>;
}

/**
 * One plane of a link. Messages arrive whole, once and in order, until the link closes; what is sent after that is dropped. A message above
 * `messageBytesMax` is our own bug and throws. The sender may reuse its buffer as soon as `send` has returned; the listener owns what arrives.
 */
export interface Channel {
  readonly messageBytesMax: number;
  send(message: Uint8Array): void;
  /** Bytes accepted by `send` and not yet handed to the network. */
  bufferedBytes(): number;
  /** Calls `run` once when `bufferedBytes` has fallen to `low` or less (at once, asynchronously, if it is; and when the link closes). */
  whenBelow(low: number, run: () => void): void;
  /** One listener; what arrives before it is set is kept. */
  onMessage(listen: (message: Uint8Array) => void): void;
}

/** A connection between two peers, with two planes. The transport proves only `binding`; who is at the other end is for the handshake to prove. */
export interface Link {
  /** The address dialled, or claimed by the dialler: proven later by the handshake. */
  readonly remote: PeerId;
  /** True on the side that dialled. */
  readonly dialled: boolean;
  /** The same bytes on both sides, and different for every link (the two DTLS fingerprints, sorted). */
  readonly binding: Uint8Array;
  readonly control: Channel;
  readonly data: Channel;
  /** Which way it takes now; null while that is not known. Absent where the transport has but one. */
  route?(): Promise<LinkRoute | null>;
  close(): void;
  /** Runs once, asynchronously, on both sides, also when the other side vanished or the link was closed already. */
  onClose(run: () => void): void;
}

/** Opens links. `start` and `stop` may be called twice. */
export interface Transport {
  start(self: PeerId, onLink: (link: Link) => void): Promise<Outcome<void>>;
  /** An open link, or a fault within `connectTimeoutMs`. */
  dial(peer: PeerId): Promise<Outcome<Link>>;
  /** Whether `dial` can reach somebody new now. Existing links do not depend on it. */
  introduces(): boolean;
  /**
   * Like `dial`, but other members carry the offer to the far side and bring back its answer. They can spoil the link but not take it over, because
   * the handshake proves who is at its end.
   */
  dialThrough(peer: PeerId, carry: (offer: string) => Promise<Outcome<string>>): Promise<Outcome<Link>>;
  /** The answer to an offer that members carried here. The link comes to `onLink` once it is open. */
  answer(peer: PeerId, offer: string): Promise<Outcome<string>>;
  /** Why the last link that found no way to a tab found none; null where nothing is known. */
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
  /** The group that this store was in last; the directory puts it there again. */
  readonly lastGroup: GroupId | null;
  /** Signs the directory's challenge, so that nobody joins under another's id. */
  prove(challenge: Uint8Array): Promise<Uint8Array>;
}

/** What surrounds a group. */
export interface Neighbourhood {
  /** Groups that were merged into this one. */
  readonly absorbed: readonly GroupId[];
  /** A few other groups of the network, and whom to dial in each. Neighbours are mutual, and connect all groups. */
  readonly neighbours: readonly { readonly group: GroupId; readonly contacts: readonly PeerId[] }[];
}

export interface DirectoryListener {
  /** After every (re)connection: which group, and who of it is online now (without self). */
  welcome(group: GroupId, members: readonly DirectoryEntry[], siteVersion: string, around: Neighbourhood): void;
  /** The group was merged into another, or split: this tab is in `group` from now on. */
  moved(group: GroupId, members: readonly DirectoryEntry[], around: Neighbourhood): void;
  /** The neighbours have changed: these replace those told before. */
  around(around: Neighbourhood): void;
  joined(entry: DirectoryEntry): void;
  /** That peer's socket closed. It may still be alive: probe it. */
  left(peer: PeerId): void;
  state(state: 'up' | 'down' | 'refused', reason: string): void;
}

export interface TrackerListener {
  /** Called after every attempt to connect, and on every loss. The tracker remembers nothing of an earlier connection. */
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

/** The signaling server's group directory. It reconnects by itself; without it everything that runs goes on. */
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
  | { readonly table: Table; readonly key: string; readonly value?: undefined; readonly delete: true };

/**
 * A durable map from (table, key) to values that can be cloned. `write` is atomic, and durable when it resolves. It fails with 'storage' when the
 * disk is full or the database refuses. Reads see every write that resolved before them.
 */
export interface Storage {
  readonly store: StoreId;
  /** False when nothing outlives the page, as in a private window: then this peer offers no storage. */
  readonly durable: boolean;
  get(table: Table, key: string): Promise<Outcome<unknown>>;
  /** Entries whose key starts with `prefix`, by key order. */
  entries(table: Table, prefix: string): Promise<Outcome<readonly (readonly [string, unknown])[]>>;
  /** Keys only, by key order. */
  keys(table: Table, prefix: string): Promise<Outcome<readonly string[]>>;
  write(ops: readonly WriteOp[]): Promise<Outcome<void>>;
  /** Bytes used and allowed by the host, both estimates. */
  estimate(): Promise<{ usedBytes: number; quotaBytes: number }>;
  close(): void;
}

/** A place where foreign code runs: one frame, one Worker, one job. It can be killed at any time. */
export interface SandboxInstance {
  /** Runs the items of `span` in order; one span at a time. Events come through `onEvent` given at opening. */
  run(span: SandboxSpan): void;
  /** A hint, between spans: the next one's `restored` will begin with these very arrays, so they can be copied in now. */
  preload?(pieces: readonly Uint8Array[]): void;
  /**
   * The state of the item that runs, of a job whose programs can be stopped. Undefined where there is none: the item has ended meanwhile, it is too large, or the job
   * saves by itself. With `stay` the item stands still from then on; a sandbox where it does not do so at once is killed.
   */
  save(stay: boolean): Promise<SavedPiece | undefined>;
  /** From now on these stand between the job's programs and their machine, also of the item that runs. Only for compiled programs. */
  setLayers(layers: readonly Layer[]): void;
  /** When this returns, nothing of it runs any more, and no event follows. May be called twice. */
  kill(): void;
}

/** What whoever opens a sandbox does for it. */
export interface SandboxHost {
  event(event: SandboxEvent): void;
  /** What spans measure of the processor. Foreign code runs on the same thread and could fake that. */
  probe?(reading: ProbeReading): void;
  /** A piece of one of the job's shared files, in parts that nobody may change. Absent where the job has none. */
  read?(range: FileRange): Promise<Outcome<readonly Uint8Array[]>>;
}

export interface Sandbox {
  /**
   * Loads the job's code; the first event is 'ready' or 'failed'. Faults: 'overloaded', 'internal'; 'not-found' where the site has nothing
   * that runs such code, 'unreachable' where it does not answer.
   */
  open(job: SandboxJob, host: SandboxHost): Promise<Outcome<SandboxInstance>>;
  /** Keeps one empty frame warm, or drops it. */
  warm(on: boolean): void;
  /** Starts an engine in the warm frame, for the next job of this kind. No foreign code runs until that job is opened. */
  prestart?(kind: EngineKind): void;
}

export interface MachineListener {
  /** Any input in any tab of this profile. Called at once, not batched. */
  input(): void;
  visible(visible: boolean): void;
  /** `signals()` has changed. */
  signals(): void;
  /** A frame of this page took this long to draw. */
  slow(ms: number): void;
}

/** What the machine tells about itself. Browsers differ: what is optional may be missing. */
export interface Machine {
  readonly cores: number;
  /** null where the browser does not tell. */
  readonly memoryMiB: number | null;
  /** One listener at a time. */
  watch(listener: MachineListener): Cancel;
  visible(): boolean;
  /** Each field is null while it is not known. */
  signals?(): MachineSignals;
  /** Minutes by which the machine's own time is ahead of UTC. */
  utcOffsetMinutes?(): number;
  /** Computes for `ms` on a spare thread, to see how much of the processor one more worker would get. undefined when that failed. */
  scout?(ms: number): Promise<ProbeReading | undefined>;
}

/** The operator of the site, as a tab meets them. The caller checks what comes from here. */
export interface OperatorDesk {
  /** Signs the deny list and the access list. */
  readonly key: IdentityId;
  /** The list that the site hands out now; null where it has none. Faults: 'unreachable', 'malformed'. */
  fetchList(kind: ListKind): Promise<Outcome<SignedDenyList | null>>;
  /** Hands a report in. Faults: 'unreachable' and 'overloaded', where it may be tried again later; 'refused', where it may not. */
  sendReport(report: SignedReport): Promise<Outcome<void>>;
}

export interface Platform {
  readonly clock: Clock;
  readonly random: Random;
  readonly digest: Digest;
  readonly coder: Coder;
  readonly signer: Signer;
  readonly storage: Storage;
  readonly transport: Transport;
  readonly directory: Directory;
  readonly sandbox: Sandbox;
  readonly machine: Machine;
  /** Absent when the site has no operator: then nothing is denied, and there are no reports. */
  readonly operator?: OperatorDesk;
  /**
   * 'second' when another tab speaks for this profile's store: then this one keeps nothing and does not donate. 'store' for a store node,
   * which keeps the data of every group without donating.
   */
  readonly profileRole?: 'speaker' | 'second' | 'store';
  /** Writes down our bugs and the world's surprises. Never throws. */
  report(level: 'info' | 'warning' | 'bug', message: string, detail?: unknown): void;
}
