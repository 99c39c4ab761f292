// Contract of the apps service: hosting, replicating and calling apps.
import * as v from 'valibot';
import {
  appCallerSchema,
  appManifestSchema,
  callsSchema,
  callsPerBatchMax,
  certificateSchema,
  historySchema,
  logMessageSchema,
  passSchema,
  positionSchema,
  revisionSchema,
  signedAppSchema,
} from '../app-schemas.ts';
import { contract, operation } from '../contract.ts';
import {
  bufferIndex,
  empty,
  hashSchema,
  listOf,
  natural,
  objectIdSchema,
  peerIdSchema,
  positive,
  text,
} from '../schemas.ts';
import { usageLineSchema, usageLinesMax } from '../usage-schemas.ts';

export const appsMax = 256;
export const reasonCharsMax = 300;
const reasonSchema = text(reasonCharsMax);

/**
 * The status of an app's replicas, as reported by the primary. The later history, term and entry
 * wins.
 */
const replicaSetStatusSchema = v.strictObject({
  term: natural,
  index: natural,
  primary: peerIdSchema,
  members: listOf(peerIdSchema, 8),
  /** The last snapshot: what is left if all logs are lost. */
  state: v.nullable(objectIdSchema),
  /** The app has been idle, and has no sandbox until the next call. */
  asleep: v.boolean(),
  /** Why it cannot respond or be saved. */
  problem: v.optional(reasonSchema),
  /** What its owner should know, although it responds. */
  warning: v.optional(reasonSchema),
});
export type ReplicaSetStatus = v.InferOutput<typeof replicaSetStatusSchema>;

export const appAnnouncementSchema = v.strictObject({
  app: signedAppSchema,
  standing: v.nullable(replicaSetStatusSchema),
  revision: v.optional(revisionSchema),
});
export type AppAnnouncement = v.InferOutput<typeof appAnnouncementSchema>;

/** What the owner changes. New `code` makes a new version. */
const appChangeSchema = v.strictObject({
  ...v.partial(
    v.pick(appManifestSchema, [
      'name',
      'code',
      'codeHash',
      'shared',
      'replicas',
      'callMs',
      'memoryMiB',
      'args',
      'layers',
      'access',
    ]),
  ).entries,
  allow: v.optional(appCallerSchema),
  revoke: v.optional(appCallerSchema.entries.name),
});
export type AppChange = v.InferOutput<typeof appChangeSchema>;

/**
 * A replica's condition. 'ready': it could take over immediately. 'busy': its user needs the
 * machine. 'leaving': its user no longer wants the app. 'broken': the app does not run there.
 * 'full': its log cannot grow. 'store': a store node, which votes but runs nothing.
 */
const conditionSchema = v.picklist([
  'ready',
  'starting',
  'busy',
  'leaving',
  'broken',
  'full',
  'store',
]);
export type ReplicaCondition = v.InferOutput<typeof conditionSchema>;

/**
 * A store's log of an app. `members` is empty while the log is not in use; `state` is that of its
 * snapshot.
 */
const logStatusSchema = v.strictObject({
  member: peerIdSchema,
  history: natural,
  last: positionSchema,
  members: listOf(peerIdSchema, 8),
  leads: v.boolean(),
  state: v.nullable(objectIdSchema),
});
export type LogStatus = v.InferOutput<typeof logStatusSchema>;

export const forksMax = 16;
const historyPositionSchema = v.strictObject({ history: natural, ...positionSchema.entries });
export type HistoryPosition = v.InferOutput<typeof historyPositionSchema>;

/**
 * The ancestry of one history. `forks`: up to where it includes earlier ones. `ahead`: the earlier
 * ones known to have further calls.
 */
export const lineageSchema = v.strictObject({
  forks: listOf(historyPositionSchema, forksMax),
  ahead: listOf(natural, forksMax),
});
export type Lineage = v.InferOutput<typeof lineageSchema>;

const id = hashSchema;
const named = v.strictObject({ app: id });
/** Part of every reply that only the primary can give: where to redirect the request, and why. */
const redirect = { primary: v.nullable(peerIdSchema), why: reasonSchema };
const doneOrNot = v.strictObject({ done: v.boolean(), ...redirect });
const lines = listOf(usageLineSchema, usageLinesMax);
const copy = v.strictObject({ peer: peerIdSchema, index: natural, hash: hashSchema });
const answer = v.strictObject({ ok: v.boolean(), data: bufferIndex });

export const appsContract = contract({
  name: 'apps',
  operations: {
    /** Signs the app and recruits its keepers. Faults: 'unreachable' if there are none. */
    createApp: operation(
      'apps/create',
      'local',
      v.strictObject({ manifest: appManifestSchema }),
      named,
    ),
    /** Owner only: the members delete the app. */
    deleteApp: operation('apps/delete', 'local', named, empty),
    /**
     * Owner only, when most members are permanently gone: restarts from the best reachable log.
     */
    restartApp: operation(
      'apps/replace',
      'local',
      v.strictObject({
        app: id,
        fromSnapshot: v.optional(v.boolean()),
        history: v.optional(positive),
      }),
      empty,
    ),
    /** Whether the receiver would become a keeper now. */
    recruitKeeper: operation(
      'apps/query',
      'member',
      v.omit(appAnnouncementSchema, ['standing']),
      v.strictObject({ keeps: v.boolean() }),
    ),
    /** The sender's information about the app. */
    announceApp: operation('apps/update', 'member', appAnnouncementSchema, empty),
    /** The receiver's information about the app. */
    getAnnouncement: operation('apps/get', 'member', named, appAnnouncementSchema),
    /**
     * Its latest manifest. Queries other peers if this tab does not know the app. Faults:
     * 'not-found'.
     */
    findManifest: operation(
      'apps/lookup',
      'local',
      named,
      v.strictObject({ manifest: appManifestSchema }),
    ),

    /** The receiver's proof that it is or was a keeper of the app. Faults: 'not-found'. */
    getCertificate: operation('certificates/get', 'member', named, certificateSchema),
    /**
     * From the primary to a recruit, or from the owner to the primary. Replies once it is on
     * disk.
     */
    storeCertificate: operation(
      'certificates/update',
      'member',
      v.strictObject({ app: id, certificate: certificateSchema }),
      empty,
    ),

    /**
     * Searches all groups for this identity's apps. They are in the `apps` publication when it
     * resolves.
     */
    findOwnApps: operation('owned/lookup', 'local', empty, empty),
    /** The caller's apps that the receiver knows. */
    listCallerApps: operation(
      'owned/query',
      'member',
      empty,
      v.strictObject({ apps: listOf(id, appsMax) }),
    ),

    /**
     * Owner only. Resolves when the change is committed. Faults: 'refused' if the app cannot
     * accept it.
     */
    reviseApp: operation(
      'revisions/create',
      'local',
      v.strictObject({ app: id, change: appChangeSchema }),
      v.strictObject({ manifest: appManifestSchema }),
    ),
    proposeRevision: operation(
      'revisions/submit',
      'member',
      v.strictObject({ app: id, revision: revisionSchema }),
      doneOrNot,
    ),

    /** Owner only: another tab becomes the primary. */
    moveApp: operation(
      'moves/create',
      'local',
      v.strictObject({ app: id, to: v.nullable(peerIdSchema) }),
      v.strictObject({ to: peerIdSchema }),
    ),
    /** This tab has become slow: if it leads the app, another keeper takes over. */
    stepDown: operation('moves/delete', 'local', named, empty),
    /** Repeated until `to` leads. */
    transferLeadership: operation(
      'moves/submit',
      'member',
      v.strictObject({ app: id, to: peerIdSchema }),
      doneOrNot,
    ),

    /** From a member to the primary. */
    reportReplica: operation(
      'copies/update',
      'member',
      v.strictObject({ app: id, condition: conditionSchema }),
      empty,
    ),
    /** Owner only: the state hash of each running replica. */
    listReplicas: operation(
      'copies/query',
      'local',
      named,
      v.strictObject({ copies: listOf(copy, 8) }),
    ),
    /** Waits until the replica has reached the entry `from`. */
    awaitReplica: operation(
      'copies/get',
      'member',
      v.strictObject({ app: id, from: natural }),
      copy,
    ),
    /**
     * From the primary: the state hash at exactly the entry `index`. Faults: 'not-found' if the
     * replica is past it, or is not running.
     */
    getStateHash: operation(
      'copies/lookup',
      'member',
      v.strictObject({ app: id, index: natural }),
      v.strictObject({ hash: hashSchema }),
    ),
    /**
     * From the primary: the state diverged at `index`, so the replica restarts from that
     * snapshot.
     */
    resetReplica: operation(
      'copies/replace',
      'member',
      v.strictObject({ app: id, index: natural }),
      empty,
    ),

    /**
     * Retries the call until the app responds. Faults: 'not-found'; 'unreachable' with the reason
     * on a timeout.
     */
    callApp: operation(
      'calls/create',
      'local',
      v.strictObject({ app: id, call: bufferIndex, pass: v.optional(passSchema) }),
      answer,
    ),
    /** `answers` is null if the receiver cannot serve the calls; try `primary` instead. */
    submitCalls: operation(
      'calls/submit',
      'member',
      v.strictObject({ app: id, calls: callsSchema, pass: v.optional(passSchema) }),
      v.strictObject({ answers: v.nullable(listOf(answer, callsPerBatchMax)), ...redirect }),
    ),

    /**
     * The usage of its committed calls, according to the primary. Does not wake the app. Faults:
     * as for a call.
     */
    getUsage: operation('usage/get', 'local', named, v.strictObject({ lines })),
    getUsageAtPrimary: operation(
      'usage/query',
      'member',
      named,
      v.strictObject({ lines: v.nullable(lines), ...redirect }),
    ),

    /** `sender` and `recipient` name the members, if those were created by earlier page loads. */
    sendRaftMessage: operation(
      'log/update',
      'member',
      v.strictObject({
        app: id,
        history: natural,
        message: logMessageSchema,
        sender: v.optional(peerIdSchema),
        recipient: v.optional(peerIdSchema),
      }),
      empty,
    ),
    /**
     * The receiving store's latest log, or that of `history`. `member`: the caller's. `legacy`:
     * the app last ran on a release without logs on disk.
     */
    getLogStatus: operation(
      'log/query',
      'member',
      v.strictObject({
        app: id,
        member: v.optional(peerIdSchema),
        history: v.optional(positive),
      }),
      v.strictObject({ log: v.nullable(logStatusSchema), legacy: v.boolean() }),
    ),

    getLineage: operation(
      'forks/get',
      'member',
      v.strictObject({ app: id, history: natural }),
      lineageSchema,
    ),
    /** To the primary, from a tab whose log a restart has fenced off. */
    reportFork: operation(
      'forks/update',
      'member',
      v.strictObject({ app: id, lastCall: historyPositionSchema }),
      empty,
    ),

    /** From the primary: no snapshot refers to this state any more. */
    deleteState: operation(
      'states/delete',
      'member',
      v.strictObject({ app: id, state: objectIdSchema }),
      empty,
    ),
  },
  publishes: {
    apps: v.strictObject({
      apps: listOf(
        v.strictObject({
          id,
          manifest: appManifestSchema,
          history: historySchema,
          standing: v.nullable(replicaSetStatusSchema),
          /** Whether this tab is a member. */
          here: v.boolean(),
          /** Calls that were answered here. */
          answered: natural,
          /** Why it cannot answer, as far as this tab can tell; '' if it can. */
          problem: reasonSchema,
          /** What its owner should know although it answers; '' if nothing. */
          warning: reasonSchema,
        }),
        appsMax,
      ),
    }),
  },
});
export type AppView = v.InferOutput<(typeof appsContract)['publishes']['apps']>['apps'][number];
