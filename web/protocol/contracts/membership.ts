// Contract of the membership service: the group's members and their status (rule 15).
import * as v from 'valibot';
import { groupPeersMax } from '../limits.ts';
import { contract, operation } from '../contract.ts';
import { offerSchema } from '../donors/offer.ts';
import { groupAliasesMax, contactsMax, neighboursMax } from './groups.ts';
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

const memberStatuses = ['alive', 'suspect'] as const;

export const memberSchema = v.strictObject({
  peer: peerIdSchema,
  identity: identityIdSchema,
  /** Null unless the tab is its profile's leader. */
  store: v.nullable(storeIdSchema),
  status: v.picklist(memberStatuses),
  /** The smoothed round trip over a direct link; null if messages go through another member. */
  rttMs: v.nullable(amount),
  offer: v.nullable(offerSchema),
});
export type Member = v.InferOutput<typeof memberSchema>;

/** Whether the member has agreed to store data for others. */
export const storesForOthers = ({ store, offer }: Member): boolean =>
  store !== null && offer?.storage.keeps === true;

const groupViewSchema = v.strictObject({
  group: groupIdSchema,
  /** A readable name, derived from the id. */
  groupName: text(60),
  /** 'joining': the tab has no group yet, or does not know its members. */
  signaling: v.picklist(['joining', 'up', 'down', 'refused', 'none', 'dormant']),
  signalingReason: text(200),
  /** All members that are not gone; this tab comes first. */
  members: listOf(memberSchema, groupPeersMax * 2),
});
export type GroupView = v.InferOutput<typeof groupViewSchema>;

/**
 * A membership update, piggybacked on probes and their replies if the receiver does not have it
 * yet. A higher `incarnation` refutes a suspicion (SWIM).
 */
const rumourSchema = v.strictObject({
  peer: peerIdSchema,
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  incarnation: natural,
  status: v.picklist(['alive', 'suspect', 'gone']),
  /** Null if it is unchanged, or if the receiver will get the offer from the peer itself. */
  offer: v.nullable(offerSchema),
});
export type Rumour = v.InferOutput<typeof rumourSchema>;
const gossipFields = {
  group: groupIdSchema,
  rumours: listOf(rumourSchema, 64),
  /**
   * Which incarnation of the receiver's offer the sender has; 0 for none. The offer is only sent
   * again once it has changed.
   */
  seen: natural,
  /**
   * A digest of the sender's live and suspected members. If the receiver's differs, one of them
   * requests a full sync.
   */
  view: natural,
};
const gossip = v.strictObject(gossipFields);
/**
 * `all` requests the full member list. A new member sets it, and so does one whose view differs.
 */
const probe = v.strictObject({ ...gossipFields, all: v.optional(v.boolean()) });

/** The directory's latest information about the neighbours of `group`. */
const neighbourhoodSchema = v.strictObject({
  group: groupIdSchema,
  /** Groups that were merged into this one. */
  absorbed: listOf(groupIdSchema, groupAliasesMax - 1),
  neighbours: listOf(
    v.strictObject({ group: groupIdSchema, contacts: listOf(peerIdSchema, contactsMax) }),
    neighboursMax,
  ),
});

export const membershipContract = contract({
  name: 'membership',
  operations: {
    // The kernel replies to probes itself. Both directions carry gossip.
    probe: operation('probes/query', 'member', probe, gossip),
    /** Asks another member to probe `target` for this tab. */
    probeIndirectly: operation(
      'probes/lookup',
      'member',
      v.strictObject({ target: peerIdSchema }),
      v.strictObject({ alive: v.boolean() }),
    ),

    // `leave` is a graceful leave: the member is removed immediately. `moved`: it has joined
    // another group, so its links stay open.
    getView: operation('members/query', 'local', empty, groupViewSchema),
    /**
     * Replies once every member that the directory named has been contacted or found unreachable.
     * Until then, a lookup that finds nothing in the group is inconclusive.
     */
    awaitContacts: operation('members/lookup', 'local', empty, empty),
    leave: operation(
      'members/delete',
      'member',
      v.strictObject({ moved: v.optional(v.literal(true)) }),
      empty,
    ),

    /**
     * How many peers of the group are online, by the directory, but cannot be reached by this tab
     * or any member it knows.
     */
    countUnreached: operation(
      'unreached/query',
      'local',
      empty,
      v.strictObject({ peers: natural }),
    ),

    /** A dormant tab leaves its group and closes its links. Only the tracker can reach it. */
    setPresence: operation(
      'presence/replace',
      'local',
      v.strictObject({ isDormant: v.boolean() }),
      empty,
    ),

    /** This tab's offer, as set by resources. */
    setOffer: operation('offer/replace', 'local', offerSchema, empty),

    /** Whether this tab knows of unfinished work, for which failures must be detected quickly. */
    reportWork: operation(
      'work/update',
      'local',
      v.strictObject({ kind: v.picklist(['jobs', 'apps']), pending: v.boolean() }),
      empty,
    ),
  },
  publishes: {
    view: groupViewSchema,
    neighbourhood: neighbourhoodSchema,
    /** On every change. A tab is not idle when it starts. */
    pace: v.strictObject({ idle: v.boolean() }),
  },
});
