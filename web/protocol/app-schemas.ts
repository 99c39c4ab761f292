// Schemas for apps, which are programs replicated by several keepers: the owner's signed manifest,
// calls, and Raft messages.
import * as v from 'valibot';
import { peerId, type PeerId } from '../lib/ids.ts';
import { encodeWire } from '../lib/encoding/wire-codec.ts';
import { runtimes } from './jobs/runtimes.ts';
import { buffersPerMessageMax, memoryMiBMax, sharedObjectsMax } from './limits.ts';
import { localSettingsEntries, sharedFileSchema } from './jobs/job-manifest.ts';
import { layerSchema, layersMax } from './jobs/layers.ts';
import { softExpirySchema } from './objects/retention-record.ts';
import {
  amount,
  bytes,
  hashSchema,
  identityIdSchema,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  text,
} from './schemas.ts';
import { usedSchema } from './usage-schemas.ts';

export const appMembersMax = 7;
export const appManifestBytesMax = 64 * 1024;
/** The limit for one call, and for one caller's batch of calls. */
export const callBytesMax = 128 * 1024;
/** Each response is one buffer of a message. */
export const callsPerBatchMax = buffersPerMessageMax;
export const appResponseBytesMax = 1024 * 1024;
export const callMsMax = 60_000;
export const appStateBytesMax = 128 * 1024 * 1024;
export const appArgsBytesMax = 16 * 1024;
export const appCallersMax = 200;
export const callerNameCharsMax = 60;

/** `key` is a user's identity, or the public key of a credential. */
export const appCallerSchema = v.strictObject({
  name: v.pipe(text(callerNameCharsMax), v.minLength(1)),
  key: identityIdSchema,
});

export const appManifestSchema = v.strictObject({
  /** Stored apps may have version 1: JavaScript, and none of the fields from `args` on. */
  v: v.picklist([1, 2]),
  network: text(128),
  owner: identityIdSchema,
  nonce: v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/)),
  name: v.pipe(text(200), v.minLength(1)),
  createdAt: amount,
  expires: amount,
  softExpiry: softExpirySchema,
  runtime: v.picklist(runtimes),
  code: objectIdSchema,
  codeHash: hashSchema,
  shared: v.optional(listOf(sharedFileSchema, sharedObjectsMax)),
  /** The target number of keepers. */
  replicas: v.pipe(positive, v.maxValue(appMembersMax)),
  /** How long one call may take. */
  callMs: v.pipe(positive, v.maxValue(callMsMax)),
  memoryMiB: v.optional(v.pipe(positive, v.maxValue(memoryMiBMax))),
  /** The encoded value of `task.args`. */
  args: v.optional(bytes(appArgsBytesMax)),
  /** What the system calls of compiled programs pass through, outermost first. */
  layers: v.optional(listOf(layerSchema, layersMax)),
  /** 'invited': only the owner and `callers` may call. Absent: anybody. */
  access: v.optional(v.picklist(['anybody', 'invited'])),
  callers: v.optional(listOf(appCallerSchema, appCallersMax)),
  ...localSettingsEntries,
  /** Counts the owner's changes. Absent: 0. */
  revision: v.optional(positive),
  /** Counts the versions of the code. Absent: 1. */
  version: v.optional(positive),
});
export type AppManifest = v.InferOutput<typeof appManifestSchema>;

/** When an app is deleted, or if its expiry is soft, from when it may have to make room. */
export type AppExpiry = Pick<AppManifest, 'expires' | 'softExpiry'>;
export const hasAppExpired = ({ expires, softExpiry }: AppExpiry, time: number): boolean =>
  !softExpiry && expires < time;

/** A later manifest, signed by the owner. The app keeps the id of its first. */
export const revisionSchema = v.strictObject({
  manifest: bytes(appManifestBytesMax),
  signature: bytes(64),
});
export type Revision = v.InferOutput<typeof revisionSchema>;
export const revisionStatement = (app: AppId, manifest: Uint8Array): Uint8Array =>
  encodeWire(['lull app revision v1', app, manifest]);

/**
 * A credential's signature over one caller's identity. The secret stays with the caller, so an
 * intercepted pass is useless.
 */
export const passSchema = v.strictObject({ key: identityIdSchema, signature: bytes(64) });
export type Pass = v.InferOutput<typeof passSchema>;
export const passStatement = (app: AppId, identity: string): Uint8Array =>
  encodeWire(['lull app pass v1', app, identity]);

/**
 * The initial configuration of an app's log. The owner starts a new history if the members of the
 * last are permanently gone; the highest number wins.
 */
export const historySchema = v.strictObject({
  number: positive,
  /**
   * Each has a different identity. Empty: the owner has ended the app. A restart from a log names
   * that log's `successorOf`.
   */
  members: listOf(peerIdSchema, appMembersMax),
  /** The snapshot that it starts from. */
  state: v.nullable(objectIdSchema),
});
export type History = v.InferOutput<typeof historySchema>;

/**
 * The member that a log becomes when the owner restarts the app from it. One page may have created
 * logs in several histories.
 */
export const successorOf = ({
  member,
  history,
}: {
  readonly member: PeerId;
  readonly history: number;
}): PeerId =>
  peerId(
    `${member.slice(0, 33)}${(history % 2 ** 32).toString(16).padStart(8, '0')}${member.slice(-8)}`,
  );

export const signedAppSchema = v.strictObject({
  manifest: bytes(appManifestBytesMax),
  signature: bytes(64),
  history: historySchema,
  historySignature: bytes(64),
});
export type SignedApp = v.InferOutput<typeof signedAppSchema>;

/** The SHA-256 of the encoded manifest. */
export type AppId = string;
export const appStatement = (app: AppId): Uint8Array => encodeWire(['lull app v1', app]);
export const historyStatement = (app: AppId, { number, members, state }: History): Uint8Array =>
  encodeWire(['lull app history v1', app, number, members, state]);

/** A nonce with this prefix signals that every keeper holds a certificate. */
export const certifiedNoncePrefix = '6365727469666965';
export const certificateLinksMax = 1_024;

/**
 * Proves that an identity keeps or has kept an app. The first issuer is the owner or is named by
 * `history`; each signs for the next, the last for the holder.
 */
export const certificateSchema = v.strictObject({
  history: historySchema,
  historySignature: bytes(64),
  links: listOf(
    v.strictObject({ issuer: identityIdSchema, signature: bytes(64) }),
    certificateLinksMax,
  ),
});
export type Certificate = v.InferOutput<typeof certificateSchema>;
/** `keeper` is an identity or one of its peer ids, which share their prefix. */
export const keeperStatement = (app: AppId, keeper: string): Uint8Array =>
  encodeWire(['lull app keeper v1', app, keeper.slice(0, 32)]);

/**
 * One caller's batch of calls. Its numbers increase, and it sends the next batch only after the
 * response to this one.
 */
export const callsSchema = v.strictObject({
  caller: peerIdSchema,
  identity: identityIdSchema,
  number: positive,
  /** Encoded values (lib/encoding/value-codec.ts). */
  calls: listOf(bytes(callBytesMax), callsPerBatchMax),
  signature: bytes(64),
});
export type Calls = v.InferOutput<typeof callsSchema>;
export const callsStatement = (
  app: AppId,
  { caller, number, calls }: Omit<Calls, 'signature'>,
): Uint8Array => encodeWire(['lull app calls v1', app, caller, number, calls]);

/** A command in the replicated log. */
const logCommandSchema = v.variant('kind', [
  /** `at` and `chance` are the clock and the random numbers that the program sees. */
  v.strictObject({
    kind: v.literal('calls'),
    calls: callsSchema,
    at: amount,
    chance: hashSchema,
    /** Calls that crashed the primary's sandbox, with the error. No replica runs them. */
    failed: listOf(v.strictObject({ call: natural, message: text(1_000) }), callsPerBatchMax),
    /** Their resource usage on the primary, and how many of them ended in an error. */
    metered: v.optional(
      v.strictObject({ giver: identityIdSchema, used: usedSchema, failures: v.optional(positive) }),
    ),
  }),
  v.strictObject({
    kind: v.literal('revised'),
    revision: revisionSchema,
    at: amount,
    chance: hashSchema,
  }),
  /** `state` is a snapshot of the entries up to `index`. */
  v.strictObject({ kind: v.literal('saved'), index: natural, state: objectIdSchema }),
]);
export type AppLogCommand = v.InferOutput<typeof logCommandSchema>;
export type CallsCommand = Extract<AppLogCommand, { kind: 'calls' }>;
export type RevisionCommand = Extract<AppLogCommand, { kind: 'revised' }>;

export const positionSchema = v.strictObject({ term: natural, index: natural });
const members = listOf(peerIdSchema, appMembersMax + 1);
export const entrySchema = v.strictObject({
  term: natural,
  body: v.nullable(logCommandSchema),
  members: v.optional(members),
});
export const snapshotSchema = v.strictObject({
  term: natural,
  index: natural,
  members,
  state: v.nullable(objectIdSchema),
});
const term = natural;
/** services/apps/raft/raft-types.ts */
export const logMessageSchema = v.variant('t', [
  v.strictObject({
    t: v.literal('request-vote'),
    term,
    last: positionSchema,
    isPreVote: v.boolean(),
    isTransfer: v.boolean(),
  }),
  v.strictObject({
    t: v.literal('vote-response'),
    term,
    isPreVote: v.boolean(),
    voteGranted: v.boolean(),
  }),
  v.strictObject({
    t: v.literal('append-entries'),
    term,
    after: positionSchema,
    entries: listOf(entrySchema, 64),
    leaderCommit: natural,
  }),
  v.strictObject({ t: v.literal('install-snapshot'), term, snapshot: snapshotSchema }),
  v.strictObject({
    t: v.literal('append-response'),
    term,
    success: v.boolean(),
    matchIndex: natural,
  }),
  v.strictObject({ t: v.literal('timeout-now'), term }),
]);

/** An app's response to one call. */
export interface AppResponse {
  readonly ok: boolean;
  /** An encoded value, or the error if `ok` is false. */
  readonly data: Uint8Array;
}

/** The clock and the random seed that a program sees. The primary chooses them for all replicas. */
export interface ClockAndSeed {
  readonly at: number;
  readonly chance: string;
}

/** The name of the error with which a sandbox asks for a new call to be undone. */
export const unsaveableStateError = 'UnsaveableStateError';

export const variableNameCharsMax = 40;

/**
 * Whether calls have changed a JavaScript app's variables outside `state`. 'custom': it exports
 * `save`, which may cover them.
 */
export const variablesSchema = v.union([
  v.strictObject({ kind: v.picklist(['unchanged', 'custom']) }),
  v.strictObject({ kind: v.literal('changed'), name: text(variableNameCharsMax) }),
]);
export type Variables = v.InferOutput<typeof variablesSchema>;

/** One item of an app's sandbox, as an encoded value. */
export type AppItem =
  /**
   * `place` distinguishes calls with the same clock and seed. `isNew`: it is not in the log yet, so
   * it can still be refused.
   */
  | (ClockAndSeed & {
      readonly kind: 'call';
      readonly call: Uint8Array;
      readonly caller: string;
      readonly place: number;
      readonly isNew?: boolean;
    })
  | { readonly kind: 'save' }
  | { readonly kind: 'variables' }
  | { readonly kind: 'restore'; readonly state: Uint8Array }
  /**
   * An upgrade: the old version's response to 'retire' is the state that the new one inherits; null
   * if there has been no call yet.
   */
  | (ClockAndSeed & { readonly kind: 'retire' })
  | (ClockAndSeed & { readonly kind: 'inherit'; readonly state: Uint8Array | null });

/** Starts the problem of an app whose snapshots fail. A problem has no code on the wire. */
export const saveFailureMessage = "The app's state cannot be saved.";

/** An app that merely cannot be saved still has a primary, which answers calls. */
export const mayStopCalls = (problem: string): boolean =>
  problem !== '' && !problem.startsWith(saveFailureMessage);
