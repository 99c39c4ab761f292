// The tracker's part of the roster. Each tab describes itself in a status report, which the server
// asks for only while somebody looks, and passes on without being able to read it.
import * as v from 'valibot';
import { censusGroupsMax, groupStatsSchema } from './census.ts';
import { groupMembersMax } from './groups.ts';
import {
  groupIdSchema,
  identityIdSchema,
  listOf,
  natural,
  peerIdSchema,
  storeIdSchema,
  text,
} from '../schemas.ts';

/** A network of up to this many tabs is listed whole. A larger one is listed by groups. */
export const listedTabsMax = 400;
export const openedGroupsMax = 4;
/** While somebody looks, the server repeats its request for reports this often. */
export const watchRenewalMs = 5_000;
/** A request for reports holds for this long. */
export const watchLeaseMs = 3 * watchRenewalMs;

/** A tab that leaves a request unanswered for this long is listed as silent. */
export const silentAfterMs = 4_000;

/** Only Base64 passes, because JSON would inflate other text beyond the size of a frame. */
export const sealedReportSchema = v.pipe(text(768), v.regex(/^[A-Za-z0-9+/=]*$/));

export const rosterTotalsSchema = v.object({
  machines: natural,
  /** The number of machines whose users have agreed to compute, whether or not they may now. */
  donors: natural,
  /** `cores` counts the cores that may compute now, and `busy` those of them that do. */
  cores: natural,
  busy: natural,
  groups: natural,
  jobs: natural,
});
export type RosterTotals = v.InferOutput<typeof rosterTotalsSchema>;

export const listingRequestSchema = v.object({
  /** The groups to list besides the caller's own, if the network is too large to list whole. */
  opened: listOf(groupIdSchema, openedGroupsMax),
  /** The `version` of the caller's last listing, or 0. */
  since: natural,
});
export type ListingRequest = v.InferOutput<typeof listingRequestSchema>;

/**
 * One tab in a listing. The server vouches for its peer, identity and store, which the tab proved
 * when it joined.
 */
const listingEntrySchema = v.object({
  peer: peerIdSchema,
  identity: identityIdSchema,
  store: v.nullable(storeIdSchema),
  report: v.nullable(sealedReportSchema),
});
export type ListingEntry = v.InferOutput<typeof listingEntrySchema>;

export const listingSchema = v.object({
  totals: rosterTotalsSchema,
  groups: listOf(
    v.object({
      group: groupIdSchema,
      /** This is set for a group of dormant donors, which have no links with each other. */
      isDormant: v.optional(v.literal(true)),
      tabs: natural,
      /** The figures that a member has reported for the group, or null until one has. */
      stats: v.nullable(groupStatsSchema),
      /** The group's tabs, which are given only if the group is listed. */
      peers: v.optional(listOf(peerIdSchema, groupMembersMax)),
    }),
    censusGroupsMax,
  ),
  /** The listed tabs that have not answered a request for their report. */
  silent: listOf(peerIdSchema, listedTabsMax),
  /** The entries of the listed tabs that have changed since the caller's version. */
  changed: listOf(listingEntrySchema, listedTabsMax),
  version: natural,
});
export type Listing = v.InferOutput<typeof listingSchema>;

/** Asks tabs for their reports: at once, and then at most every `everyMs` for mere figures. */
export const watchSchema = v.object({
  peers: listOf(peerIdSchema, listedTabsMax),
  everyMs: natural,
});
export type Watch = v.InferOutput<typeof watchSchema>;
