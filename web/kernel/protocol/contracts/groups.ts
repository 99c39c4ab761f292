// The neighbouring groups: who is in them, which members keep links to them (bridges), and what they last said.
//
//   bridges query       between a bridge and a member of the other group: each tells about its own group
//   neighbours insert   from a bridge to its own members: what it has heard
import * as v from 'valibot';
import { groupPeersMax } from '../../limits.ts';
import { contract, operation } from '../contract.ts';
import { donorStates } from '../offer.ts';
import { amount, empty, groupIdSchema, identityIdSchema, listOf, natural, peerIdSchema, storeIdSchema, text } from '../schemas.ts';

/** How many neighbours a group has, those taken in while the server is away included. */
export const neighboursMax = 6;
/** How many members of a group are named for others to dial. */
export const contactsMax = 4;
/** How many groups one group can answer for: itself and those merged into it. */
export const answersForMax = 16;
/** A group may be larger than its limit for a while, until it is split. */
export const groupMembersMax = 2 * groupPeersMax;

/** A peer of another group. This is hearsay until a bridge has talked to it. Whoever dials it gets proof. */
export const outsiderSchema = v.strictObject({ peer: peerIdSchema, identity: identityIdSchema, store: v.nullable(storeIdSchema) });
export type Outsider = v.InferOutput<typeof outsiderSchema>;

const detailsVersion = text(16);

/** What seldom changes about a group. It is sent only to those who do not have it. */
export const groupDetailsSchema = v.strictObject({
  answersFor: v.pipe(listOf(groupIdSchema, answersForMax), v.minLength(1)),
  members: listOf(outsiderSchema, groupMembersMax),
  /** Its neighbours and some of their members, to fall back on when one's own neighbours are gone. */
  neighbours: listOf(v.strictObject({ group: groupIdSchema, contacts: listOf(peerIdSchema, contactsMax) }), neighboursMax),
});
export type GroupDetails = v.InferOutput<typeof groupDetailsSchema>;

/** Instead of a version: the listener believes another bridge about that group. */
export const detailsOfAnother = '';

/** What has changed in a group since version `of` of its details. */
export const detailsChangeSchema = v.strictObject({
  of: detailsVersion,
  gone: listOf(peerIdSchema, groupMembersMax),
  /** Newcomers, and members that have another store now. */
  came: listOf(outsiderSchema, groupMembersMax),
  /** null if nothing has changed. */
  answersFor: v.nullable(groupDetailsSchema.entries.answersFor),
  neighbours: v.nullable(groupDetailsSchema.entries.neighbours),
});
export type DetailsChange = v.InferOutput<typeof detailsChangeSchema>;

export const loadSchema = v.strictObject({
  /** Workers that may run and have nothing to run. */
  spareWorkers: natural,
  /** Parts that wait for a worker. */
  waitingFunctions: natural,
});
export type GroupLoad = v.InferOutput<typeof loadSchema>;

/** What people see about a member of another group: the donor's state, or that it does not answer, or has not said anything yet. */
export const memberStates = [...donorStates, 'suspect', 'unknown'] as const;
export type MemberState = (typeof memberStates)[number];
/** One digit for each of `details.members`, in their order: an index into `memberStates`. */
const statesText = v.pipe(text(groupMembersMax), v.regex(/^[0-7]*$/));

/** What one side of a bridge tells about its own group. */
export const bridgeWordsSchema = v.strictObject({
  group: groupIdSchema,
  load: loadSchema,
  states: statesText,
  /** The version of `details`, whether these are included or not. */
  version: detailsVersion,
  /** null if the listener has said that it has this version. */
  details: v.nullable(groupDetailsSchema),
  /** Which version of the listener's details the speaker has. */
  have: v.nullable(detailsVersion),
});
export type BridgeWords = v.InferOutput<typeof bridgeWordsSchema>;

/** What a bridge tells its own members about one neighbour. */
export const neighbourNewsSchema = v.strictObject({
  group: groupIdSchema,
  /** The peers of the neighbour that the speaker has a proven link to and hears. If there are none, it cannot reach the neighbour now. */
  there: listOf(peerIdSchema, groupMembersMax),
  heardMsAgo: amount,
  load: loadSchema,
  states: statesText,
  /** The version of the details that the speaker has. */
  version: detailsVersion,
  /** null if the listener has said that it has this version, or one that `change` starts from. */
  details: v.nullable(groupDetailsSchema),
  change: v.nullable(detailsChangeSchema),
});
export type NeighbourNews = v.InferOutput<typeof neighbourNewsSchema>;

export const bridgeSchema = v.strictObject({
  /** A member of this group. */
  here: peerIdSchema,
  /** The peer in the other group that it has a link to. */
  there: peerIdSchema,
  /** Since when this tab has known of it, by its own wall clock. */
  since: amount,
});
export type BridgeLink = v.InferOutput<typeof bridgeSchema>;

export const neighbourSchema = v.strictObject({
  group: groupIdSchema,
  name: text(60),
  answersFor: listOf(groupIdSchema, answersForMax),
  /** As it last said itself. Empty until it was heard. */
  members: listOf(outsiderSchema, groupMembersMax),
  /** One for each of `members`, or none at all. */
  states: listOf(v.picklist(memberStates), groupMembersMax),
  /** Only live ones. This tab is a bridge if it is `here` in one of them. */
  bridges: listOf(bridgeSchema, 64),
  /** Whether any bridge hears it. */
  up: v.boolean(),
  /** null if it was never heard. */
  heardMsAgo: v.nullable(amount),
  ...loadSchema.entries,
});
export type Neighbour = v.InferOutput<typeof neighbourSchema>;

export const groupsViewSchema = v.strictObject({
  group: groupIdSchema,
  /** This group comes first. Jobs whose home is one of these groups are at home here. */
  answersFor: v.pipe(listOf(groupIdSchema, answersForMax), v.minLength(1)),
  /** The load of this group, as this tab counts it. */
  load: loadSchema,
  /** Sorted by group id. */
  neighbours: listOf(neighbourSchema, neighboursMax),
});
export type GroupsView = v.InferOutput<typeof groupsViewSchema>;

export const groupsContract = contract({
  name: 'groups',
  resources: {
    /** From the queue: how many parts wait in this group. */
    backlog: { replace: operation('local', v.strictObject({ waiting: natural }), empty) },
    bridges: {
      /**
       * From a bridge to a member of another group. Faults: 'conflict' if both are in the same group, 'overloaded' if it has enough
       * neighbours.
       */
      query: operation('member', bridgeWordsSchema, bridgeWordsSchema),
    },
    neighbours: {
      /**
       * From a bridge to the members of its own group, when something has changed and now and then. Fault: 'conflict' from another group.
       */
      insert: operation(
        'member',
        v.strictObject({
          group: groupIdSchema,
          answersFor: v.pipe(listOf(groupIdSchema, answersForMax), v.minLength(1)),
          neighbours: listOf(neighbourNewsSchema, neighboursMax),
        }),
        /** For the groups it was told of: which version of their details the listener has, or `detailsOfAnother`. */
        v.strictObject({ have: listOf(v.strictObject({ group: groupIdSchema, version: detailsVersion }), neighboursMax) }),
      ),
      query: operation('local', empty, groupsViewSchema),
    },
  },
  publishes: {
    /** On every change of who is there, but at most every 250 ms. Load and times at least every 2 s. */
    view: groupsViewSchema,
  },
});
