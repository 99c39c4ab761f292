// Contract of the groups service: the neighbouring groups, their members and load, and the bridges
// to them.
//
//   bridges query       between a bridge and a member of the other group: each reports on its own group
//   neighbours insert   from a bridge to its own members: forwards those reports
import * as v from 'valibot';
import { groupPeersMax } from '../limits.ts';
import { contract, operation } from '../contract.ts';
import { donorStates } from '../donors/offer.ts';
import {
  amount,
  empty,
  groupIdSchema,
  identityIdSchema,
  listOf,
  natural,
  peerIdSchema,
  storeIdSchema,
  text,
} from '../schemas.ts';

/** The most neighbours of a group, including those added while the server is down. */
export const neighboursMax = 6;
/** How many members of a group are named for others to dial. */
export const contactsMax = 4;
/** How many group ids one group can represent: its own and those merged into it. */
export const groupAliasesMax = 16;
/** A group may be larger than its limit for a while, until it is split. */
export const groupMembersMax = 2 * groupPeersMax;

/** A peer of another group. The identity is unverified until the handshake of a link proves it. */
const outsiderSchema = v.strictObject({
  peer: peerIdSchema,
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
});
export type RemotePeer = v.InferOutput<typeof outsiderSchema>;

const detailsVersion = text(16);

/** The rarely changing facts about a group. They are sent only to peers that lack this version. */
const groupDetailsSchema = v.strictObject({
  answersFor: v.pipe(listOf(groupIdSchema, groupAliasesMax), v.minLength(1)),
  members: listOf(outsiderSchema, groupMembersMax),
  /**
   * Its neighbours and some of their members, to fall back on when one's own neighbours are gone.
   */
  neighbours: listOf(
    v.strictObject({ group: groupIdSchema, contacts: listOf(peerIdSchema, contactsMax) }),
    neighboursMax,
  ),
});
export type GroupDetails = v.InferOutput<typeof groupDetailsSchema>;

/** Sent instead of a version: the receiver follows another bridge for that group. */
export const detailsFromOtherBridge = '';

/** What has changed in a group since version `of` of its details. */
const detailsChangeSchema = v.strictObject({
  of: detailsVersion,
  gone: listOf(peerIdSchema, groupMembersMax),
  /** New members, and members whose store has changed. */
  came: listOf(outsiderSchema, groupMembersMax),
  /** null if nothing has changed. */
  answersFor: v.nullable(groupDetailsSchema.entries.answersFor),
  neighbours: v.nullable(groupDetailsSchema.entries.neighbours),
});
export type DetailsChange = v.InferOutput<typeof detailsChangeSchema>;

const loadSchema = v.strictObject({
  /** Workers that may run and have nothing to run. */
  spareWorkers: natural,
  /** Parts that wait for a worker. */
  waitingParts: natural,
});
export type GroupLoad = v.InferOutput<typeof loadSchema>;

/**
 * The displayed state of a member of another group: its donor state, unresponsive, or not reported
 * yet.
 */
export const memberStates = [...donorStates, 'suspect', 'unknown'] as const;
export type MemberState = (typeof memberStates)[number];
/** One digit for each of `details.members`, in their order: an index into `memberStates`. */
const statesText = v.pipe(text(groupMembersMax), v.regex(/^[0-7]*$/));

/** What one side of a bridge reports about its own group. */
const bridgeWordsSchema = v.strictObject({
  group: groupIdSchema,
  load: loadSchema,
  states: statesText,
  /** The version of `details`, whether these are included or not. */
  version: detailsVersion,
  /** Null if the receiver already has this version. */
  details: v.nullable(groupDetailsSchema),
  /** Which version of the receiver's details the sender has. */
  have: v.nullable(detailsVersion),
});
export type BridgeReport = v.InferOutput<typeof bridgeWordsSchema>;

/** What a bridge reports to its own members about one neighbour. */
const neighbourNewsSchema = v.strictObject({
  group: groupIdSchema,
  /**
   * The neighbour's peers to which the sender has a live, authenticated link. If there are none, it
   * cannot reach the neighbour.
   */
  there: listOf(peerIdSchema, groupMembersMax),
  heardMsAgo: amount,
  load: loadSchema,
  states: statesText,
  /** The version of the details that the sender has. */
  version: detailsVersion,
  /** Null if the receiver already has this version, or the one that `change` starts from. */
  details: v.nullable(groupDetailsSchema),
  change: v.nullable(detailsChangeSchema),
});
export type NeighbourUpdate = v.InferOutput<typeof neighbourNewsSchema>;

const bridgeSchema = v.strictObject({
  /** A member of this group. */
  here: peerIdSchema,
  /** The peer in the other group that it has a link to. */
  there: peerIdSchema,
  /** Since when this tab has known of it, by its own wall clock. */
  since: amount,
});
export type BridgeLink = v.InferOutput<typeof bridgeSchema>;

const neighbourSchema = v.strictObject({
  group: groupIdSchema,
  name: text(60),
  answersFor: listOf(groupIdSchema, groupAliasesMax),
  /** As last reported by that group. Empty before its first report. */
  members: listOf(outsiderSchema, groupMembersMax),
  /** One for each of `members`, or none at all. */
  states: listOf(v.picklist(memberStates), groupMembersMax),
  /** Only live ones. This tab is a bridge if it is `here` in one of them. */
  bridges: listOf(bridgeSchema, 64),
  /** Whether any bridge is in contact with it. */
  up: v.boolean(),
  /** Null before the first contact. */
  heardMsAgo: v.nullable(amount),
  ...loadSchema.entries,
});
export type Neighbour = v.InferOutput<typeof neighbourSchema>;

const groupsViewSchema = v.strictObject({
  group: groupIdSchema,
  /** This group comes first. It is the home of all jobs whose home is one of these groups. */
  answersFor: v.pipe(listOf(groupIdSchema, groupAliasesMax), v.minLength(1)),
  /** The load of this group, as this tab counts it. */
  load: loadSchema,
  /** Sorted by group id. */
  neighbours: listOf(neighbourSchema, neighboursMax),
});
export type GroupsView = v.InferOutput<typeof groupsViewSchema>;

export const groupsContract = contract({
  name: 'groups',
  operations: {
    /** From the queue: how many parts wait in this group. */
    setBacklog: operation('backlog/replace', 'local', v.strictObject({ waiting: natural }), empty),

    /**
     * From a bridge to a member of another group. Faults: 'conflict' if both are in the same
     * group, 'overloaded' if it has enough neighbours.
     */
    contactBridge: operation('bridges/query', 'member', bridgeWordsSchema, bridgeWordsSchema),

    /**
     * From a bridge to the members of its own group, on changes and periodically. Fault:
     * 'conflict' from another group.
     */
    reportNeighbours: operation(
      'neighbours/insert',
      'member',
      v.strictObject({
        group: groupIdSchema,
        answersFor: v.pipe(listOf(groupIdSchema, groupAliasesMax), v.minLength(1)),
        neighbours: listOf(neighbourNewsSchema, neighboursMax),
      }),
      /**
       * For each reported group: which version of its details the receiver has, or
       * `detailsFromOtherBridge`.
       */
      v.strictObject({
        have: listOf(
          v.strictObject({ group: groupIdSchema, version: detailsVersion }),
          neighboursMax,
        ),
      }),
    ),
    getView: operation('neighbours/query', 'local', empty, groupsViewSchema),
  },
  publishes: {
    /** On every membership change, but at most every 250 ms. Load and times at least every 2 s. */
    view: groupsViewSchema,
  },
});
