// Contract of the tracker service: which groups hold a key, whom to dial in them, and which need
// workers. Replies are hints: signatures and hashes decide.
import * as v from 'valibot';
import { censusSchema } from './census.ts';
import { contract, operation } from '../contract.ts';
import {
  empty,
  groupIdSchema,
  jobIdSchema,
  listOf,
  natural,
  peerIdSchema,
  text,
} from '../schemas.ts';
import {
  listingRequestSchema,
  listingSchema,
  rosterTotalsSchema,
  sealedReportSchema,
} from './roster-listing.ts';
import { contactsMax, groupMembersMax } from './groups.ts';
import { memberSchema } from './membership.ts';

/** The most groups in a lookup's reply or in a demand list. */
export const sampledGroupsMax = 8;

export const groupContactsSchema = v.strictObject({
  group: groupIdSchema,
  contacts: listOf(peerIdSchema, contactsMax),
});
export type GroupContacts = v.InferOutput<typeof groupContactsSchema>;

/** A group that wants workers. `version` changes when its set of jobs does. */
export const groupDemandSchema = v.strictObject({ group: groupIdSchema, version: text(32) });
export type GroupDemand = v.InferOutput<typeof groupDemandSchema>;

export const statusJobsMax = 50;

/** `done` covers the whole job only at its `home`. */
const runningJobSchema = v.object({
  id: jobIdSchema,
  name: text(1_000),
  items: natural,
  done: natural,
  home: v.boolean(),
});
export type RunningJob = v.InferOutput<typeof runningJobSchema>;

/** A group as one of its members sees it. */
const groupStatusSchema = v.object({
  group: groupIdSchema,
  members: listOf(memberSchema, groupMembersMax),
  jobs: listOf(runningJobSchema, statusJobsMax),
});
export type GroupStatus = v.InferOutput<typeof groupStatusSchema>;

export const trackerContract = contract({
  name: 'tracker',
  operations: {
    /**
     * Replaces the keys (`job <id>`, `jobs <identity>`, `object <id>`, `app <id>`) that the
     * service `owner` announces for this tab's group, most important first. With `shared`, every
     * member passes the same set, so only a few members announce each key.
     */
    announceKeys: operation(
      'keys/replace',
      'local',
      v.strictObject({ owner: v.string(), keys: v.array(v.string()), shared: v.boolean() }),
      empty,
    ),

    /**
     * A random sample of the other groups that announce `key`, announcers first among the
     * contacts. Offline: the neighbours.
     */
    findGroups: operation(
      'groups/lookup',
      'local',
      v.strictObject({ key: v.string() }),
      v.strictObject({
        groups: listOf(groupContactsSchema, sampledGroupsMax),
        online: v.boolean(),
      }),
    ),

    /**
     * A random sample of the members of `group`, or of the group it was merged into. No contacts
     * while online means that the group is gone. Offline: a neighbour's members, or the cached
     * reply.
     */
    getContacts: operation(
      'contacts/get',
      'local',
      v.strictObject({ group: groupIdSchema }),
      v.strictObject({ ...groupContactsSchema.entries, online: v.boolean() }),
    ),

    /** This tab's group wants workers for these jobs. */
    setDemand: operation(
      'demand/replace',
      'local',
      v.strictObject({ jobs: v.array(jobIdSchema) }),
      empty,
    ),
    /** Whether this tab receives the `demand` publication. One subscriber per group is enough. */
    subscribeToDemand: operation(
      'demand/update',
      'local',
      v.strictObject({ subscribed: v.boolean() }),
      empty,
    ),

    /** What this tab announces while it is dormant: `keys`, and with `servesData` all others. */
    setWakeKeys: operation(
      'dormant/replace',
      'local',
      v.strictObject({ keys: v.array(v.string()), servesData: v.boolean() }),
      empty,
    ),
    /** Wakes a sample of the dormant tabs that announce one of `keys`. */
    wakeTabs: operation(
      'dormant/lookup',
      'local',
      v.strictObject({ keys: v.array(v.string()) }),
      v.strictObject({ woken: v.array(peerIdSchema) }),
    ),

    /** Every group of the network; null while offline. */
    getCensus: operation(
      'census/get',
      'local',
      empty,
      v.strictObject({ census: v.nullable(censusSchema) }),
    ),

    /** The roster's totals; null while offline. */
    getTotals: operation(
      'totals/get',
      'local',
      empty,
      v.strictObject({ totals: v.nullable(rosterTotalsSchema) }),
    ),

    /** The groups, and the sealed reports of their tabs; null while offline. */
    getListing: operation(
      'listing/query',
      'local',
      listingRequestSchema,
      v.strictObject({ listing: v.nullable(listingSchema) }),
    ),
    /** Replaces this tab's report. */
    sendReport: operation(
      'listing/update',
      'local',
      v.strictObject({ report: sealedReportSchema }),
      empty,
    ),

    /** From the ledger: the jobs that this group works on. */
    setRunningJobs: operation(
      'jobs/replace',
      'local',
      v.strictObject({ jobs: v.array(runningJobSchema) }),
      empty,
    ),

    /** The members and running jobs of the receiver's group. */
    getGroupStatus: operation('status/get', 'member', empty, groupStatusSchema),
  },
  publishes: {
    /** Another tab needs this dormant one. */
    wake: empty,
    /** Somebody is looking at the roster, so the server asks for this tab's report. */
    watched: v.strictObject({ everyMs: natural }),
    /**
     * Other groups that want workers: all of them, or a rotating sample. Offline, the last list
     * stays.
     */
    demand: v.strictObject({ groups: listOf(groupDemandSchema, sampledGroupsMax) }),
  },
});
