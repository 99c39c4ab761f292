// Contract of the roster service: every machine of the network, as each describes itself. It is for
// display only, and no decision rests on it.
import * as v from 'valibot';
import { contract, operation } from '../contract.ts';
import { offerSchema } from '../donors/offer.ts';
import { peerStates } from '../donors/peer-state.ts';
import {
  amount,
  empty,
  groupIdSchema,
  identityIdSchema,
  listOf,
  natural,
  peerIdSchema,
  text,
} from '../schemas.ts';
import { openedGroupsMax, rosterTotalsSchema } from './roster-listing.ts';
import { groupStatsSchema } from './census.ts';
import { itemTimeSchema } from './executor.ts';

/** This many hex digits of a job's id tell the jobs of a network apart. */
export const jobPrefixChars = 12;

/** All that a tab tells the viewers of the roster. */
export const statusReportSchema = v.object({
  /** The display name, or '' if the tab's user has chosen none. */
  name: text(200),
  /** The kind of browser, or '' outside a browser. */
  browser: text(20),
  offer: v.nullable(v.pick(offerSchema, ['state', 'reason', 'sandbox'])),
  /** The number of items that the tab has computed without error since it was opened. */
  items: natural,
  /** The mean time of the latest `items` of the job that the tab computed last. */
  itemTime: v.nullable(
    v.object({
      ...itemTimeSchema.entries,
      job: text(jobPrefixChars),
      itemMs: v.pipe(amount, v.maxValue(Number.MAX_SAFE_INTEGER)),
    }),
  ),
});
export type StatusReport = v.InferOutput<typeof statusReportSchema>;

const rosterMachineSchema = v.strictObject({
  identity: identityIdSchema,
  /** This is the id of the machine's leader tab. */
  peer: peerIdSchema,
  tabs: natural,
  group: groupIdSchema,
  self: v.boolean(),
  name: v.string(),
  displayName: v.nullable(v.string()),
  kind: v.picklist(['browser', 'program', 'store']),
  browser: v.nullable(v.string()),
  state: v.picklist(peerStates),
  reason: v.string(),
  isDormant: v.boolean(),
  isDonor: v.boolean(),
  runsOnlyJavaScript: v.boolean(),
  cores: natural,
  busy: natural,
  items: v.nullable(natural),
  itemMs: v.nullable(amount),
  speed: v.nullable(amount),
  isSlow: v.boolean(),
});
export type RosterMachine = v.InferOutput<typeof rosterMachineSchema>;

const rosterSchema = v.strictObject({
  totals: rosterTotalsSchema,
  groups: v.array(
    v.strictObject({
      group: groupIdSchema,
      isDormant: v.boolean(),
      isListed: v.boolean(),
      tabs: natural,
      ...groupStatsSchema.entries,
    }),
  ),
  /** Only the machines of listed groups appear, and the viewer's own comes first. */
  machines: v.array(rosterMachineSchema),
  /**
   * How much of the network is listed. 'groups': only some groups are listed. 'offline': only this
   * tab's group is known.
   */
  extent: v.picklist(['whole', 'groups', 'offline']),
});
export type Roster = v.InferOutput<typeof rosterSchema>;

export const rosterContract = contract({
  name: 'roster',
  operations: {
    /**
     * Returns the roster. It makes the listed tabs report for a while, but wakes none of them. A
     * caller that asks only once sets `awaitsSilence`, to wait until each tab has either answered
     * or counts as silent.
     */
    listMachines: operation(
      'machines/query',
      'local',
      v.strictObject({
        opened: v.optional(listOf(groupIdSchema, openedGroupsMax)),
        awaitsSilence: v.optional(v.boolean()),
      }),
      rosterSchema,
    ),

    /** Returns the totals from what the server knows anyway, so no other tab is asked. */
    getTotals: operation('totals/get', 'local', empty, rosterTotalsSchema),
  },
  publishes: {},
});
