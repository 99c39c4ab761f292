// Programs that several people keep alive, and those who call them.
import * as v from 'valibot';
import {
  appCallerSchema,
  appManifestSchema,
  callsSchema,
  callsTogetherMax,
  certificateSchema,
  historySchema,
  logMessageSchema,
  passSchema,
  positionSchema,
  revisionSchema,
  signedAppSchema,
} from '../app.ts';
import { contract, operation } from '../contract.ts';
import { bufferIndex, empty, hashSchema, listOf, natural, objectIdSchema, peerIdSchema, positive, text } from '../schemas.ts';
import { usageLineSchema, usageLinesMax } from '../usage.ts';

export const appsMax = 256;
export const whyCharsMax = 300;
const why = text(whyCharsMax);

export const warningPrefix = 'Warning: ';

/** How its members stand, as the primary says. Of two, that of the later history, term and entry counts. */
export const standingSchema = v.strictObject({
  term: natural,
  index: natural,
  primary: peerIdSchema,
  members: listOf(peerIdSchema, 8),
  /** The last snapshot: what is left if all logs are lost. */
  state: v.nullable(objectIdSchema),
  /** Nobody has called for a while: it has no sandbox until somebody does. */
  asleep: v.boolean(),
  /** Why it cannot answer, or cannot be saved. After `warningPrefix`: a warning, for which older tabs accept no field. */
  problem: v.optional(why),
});
export type Standing = v.InferOutput<typeof standingSchema>;

export const toldAppSchema = v.strictObject({
  app: signedAppSchema,
  standing: v.nullable(standingSchema),
  revision: v.optional(revisionSchema),
});
export type ToldApp = v.InferOutput<typeof toldAppSchema>;

/** What the owner changes. New `code` makes a new version. */
export const appChangeSchema = v.strictObject({
  ...v.partial(v.pick(appManifestSchema, ['name', 'code', 'codeHash', 'shared', 'replicas', 'callMs', 'memoryMiB', 'args', 'access']))
    .entries,
  allow: v.optional(appCallerSchema),
  revoke: v.optional(appCallerSchema.entries.name),
});
export type AppChange = v.InferOutput<typeof appChangeSchema>;

/**
 * How a copy is doing. 'ready': it could take over at once. 'busy': its person needs the machine for now. 'leaving': they do not want
 * the app any more. 'broken': the app does not run there. 'full': its log cannot grow. 'store': a store node, which votes and runs nothing.
 */
const conditionSchema = v.picklist(['ready', 'starting', 'busy', 'leaving', 'broken', 'full', 'store']);
export type Condition = v.InferOutput<typeof conditionSchema>;

/** A store's log of an app. `members` is empty while the log is not in use; `state` is that of its snapshot. */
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

/** Of one history. `forks`: up to where it includes earlier ones. `ahead`: the earlier ones known to have further calls. */
export const lineageSchema = v.strictObject({ forks: listOf(historyPositionSchema, forksMax), ahead: listOf(natural, forksMax) });
export type Lineage = v.InferOutput<typeof lineageSchema>;

const id = hashSchema;
const named = v.strictObject({ app: id });
/** Part of every reply that only the primary can give: whom to ask instead, and why. */
const redirect = { primary: v.nullable(peerIdSchema), why };
const doneOrNot = v.strictObject({ done: v.boolean(), ...redirect });
const lines = listOf(usageLineSchema, usageLinesMax);
const copy = v.strictObject({ peer: peerIdSchema, index: natural, hash: hashSchema });
const answer = v.strictObject({ ok: v.boolean(), data: bufferIndex });

export const appsContract = contract({
  name: 'apps',
  resources: {
    apps: {
      /** Signs it and finds people who keep it. Faults: 'unreachable' where nobody does. */
      create: operation('local', v.strictObject({ manifest: appManifestSchema }), named),
      /** By its owner: the members forget it. */
      delete: operation('local', named, empty),
      /** By its owner, when most of its members are gone for good: goes on from the best log that can be reached. */
      replace: operation('local', v.strictObject({ app: id, fromSnapshot: v.optional(v.boolean()), history: v.optional(positive) }), empty),
      /** Whether the asked tab would keep it now. */
      query: operation('member', v.omit(toldAppSchema, ['standing']), v.strictObject({ keeps: v.boolean() })),
      /** What the sender knows of it. */
      update: operation('member', toldAppSchema, empty),
      /** What the asked tab knows of it. */
      get: operation('member', named, toldAppSchema),
      /** Its latest manifest. Asks around if this tab has not heard of it. Faults: 'not-found'. */
      lookup: operation('local', named, v.strictObject({ manifest: appManifestSchema })),
    },
    certificates: {
      /** The asked tab's proof that it keeps or has kept the app. Faults: 'not-found'. */
      get: operation('member', named, certificateSchema),
      /** From the primary to a recruit, or from the owner to the primary. Answered once it is on disk. */
      update: operation('member', v.strictObject({ app: id, certificate: certificateSchema }), empty),
    },
    owned: {
      /** Searches all groups for this identity's apps. They are in the `apps` publication when it resolves. */
      lookup: operation('local', empty, empty),
      /** The caller's apps that the asked tab knows. */
      query: operation('member', empty, v.strictObject({ apps: listOf(id, appsMax) })),
    },
    revisions: {
      /** By its owner. Resolves when the change is committed. Faults: 'refused' where the app cannot take it. */
      create: operation('local', v.strictObject({ app: id, change: appChangeSchema }), v.strictObject({ manifest: appManifestSchema })),
      submit: operation('member', v.strictObject({ app: id, revision: revisionSchema }), doneOrNot),
    },
    moves: {
      /** By its owner: another tab becomes the primary. */
      create: operation('local', v.strictObject({ app: id, to: v.nullable(peerIdSchema) }), v.strictObject({ to: peerIdSchema })),
      /** Repeated until `to` leads. */
      submit: operation('member', v.strictObject({ app: id, to: peerIdSchema }), doneOrNot),
    },
    copies: {
      /** From a member to the primary. */
      update: operation('member', v.strictObject({ app: id, condition: conditionSchema }), empty),
      /** By its owner: the hash of the state of each copy that runs. */
      query: operation('local', named, v.strictObject({ copies: listOf(copy, 8) })),
      /** Waits until the copy has reached the entry `from`. */
      get: operation('member', v.strictObject({ app: id, from: natural }), copy),
      /** From the primary: the hash of the state at exactly the entry `index`. Faults: 'not-found' if the copy is past it, or does not run. */
      lookup: operation('member', v.strictObject({ app: id, index: natural }), v.strictObject({ hash: hashSchema })),
      /** From the primary: the state differed at `index`, so the copy starts again from that snapshot. */
      replace: operation('member', v.strictObject({ app: id, index: natural }), empty),
    },
    calls: {
      /** Calls it until it answers. Faults: 'not-found'; 'unreachable' with the reason, where nothing answers in time. */
      create: operation('local', v.strictObject({ app: id, call: bufferIndex, pass: v.optional(passSchema) }), answer),
      /** `answers` is null where the asked tab cannot answer: `primary` may. */
      submit: operation(
        'member',
        v.strictObject({ app: id, calls: callsSchema, pass: v.optional(passSchema) }),
        v.strictObject({ answers: v.nullable(listOf(answer, callsTogetherMax)), ...redirect }),
      ),
    },
    usage: {
      /** What its committed calls have used, as the primary has it. Does not wake the app. Faults: as for a call. */
      get: operation('local', named, v.strictObject({ lines })),
      query: operation('member', named, v.strictObject({ lines: v.nullable(lines), ...redirect })),
    },
    log: {
      /** `sender` and `recipient` name the members, where those were created by earlier page loads. */
      update: operation(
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
      /** The asked store's latest log, or that of `history`. `member`: the asker's. `legacy`: the app was last kept by a release without logs on disk. */
      query: operation(
        'member',
        v.strictObject({ app: id, member: v.optional(peerIdSchema), history: v.optional(positive) }),
        v.strictObject({ log: v.nullable(logStatusSchema), legacy: v.boolean() }),
      ),
    },
    forks: {
      get: operation('member', v.strictObject({ app: id, history: natural }), lineageSchema),
      /** To the primary, from a tab whose log a restart has fenced off. */
      update: operation('member', v.strictObject({ app: id, lastCall: historyPositionSchema }), empty),
    },
    /** From the primary: no snapshot refers to this state any more. */
    states: { delete: operation('member', v.strictObject({ app: id, state: objectIdSchema }), empty) },
  },
  publishes: {
    apps: v.strictObject({
      apps: listOf(
        v.strictObject({
          id,
          manifest: appManifestSchema,
          history: historySchema,
          standing: v.nullable(standingSchema),
          /** Whether this tab is a member. */
          here: v.boolean(),
          /** Calls that were answered here. */
          answered: natural,
          /** Why it cannot answer, as far as this tab can tell; '' if it can. */
          problem: why,
          /** What its owner should know although it answers; '' if nothing. */
          warning: why,
        }),
        appsMax,
      ),
    }),
  },
});
export type AppView = v.InferOutput<(typeof appsContract)['publishes']['apps']>['apps'][number];
