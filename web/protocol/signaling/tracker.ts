// The tracker's frames. They share the directory's WebSocket, and are used only if the client asked
// for them in the URL and the server confirmed that with a `tracker` frame before its welcome.
// Everything a client announces lasts as long as its socket.
import * as v from 'valibot';
import type { Rate } from '../../lib/async/token-bucket.ts';
import { censusSchema, groupStatsSchema } from '../contracts/census.ts';
import { groupContactsSchema, groupDemandSchema, sampledGroupsMax } from '../contracts/tracker.ts';
import { groupIdSchema, listOf, natural, peerIdSchema } from '../schemas.ts';
import {
  listingRequestSchema,
  listingSchema,
  rosterTotalsSchema,
  sealedReportSchema,
  watchSchema,
} from '../contracts/roster-listing.ts';

export const trackerQueryString = '?tracker=1';
export const keysPerPeerMax = 2_048;
/** Keeps a frame below the directory's size limit. */
export const keysPerFrameMax = 100;
/** Clients pace themselves to this. The server allows more, because frames bunch up in transit. */
export const trackerRequestRate: Rate = { burst: 100, perSecond: 30 };

/** How many dormant tabs one query wakes. */
export const wokenMax = 24;

/**
 * Dormant tabs wait in a network of their own. So no member is told to dial them, while their keys
 * have the usual quotas and reach the site's other servers.
 */
export const dormantNetworkOf = (network: string): string => `${network}/dormant`;
export const isDormantNetwork = (network: string): boolean =>
  network.endsWith(dormantNetworkOf(''));

const keyHashSchema = v.pipe(v.string(), v.regex(/^[0-9a-f]{32}$/));
const keyHashesSchema = listOf(keyHashSchema, keysPerPeerMax);

/** A change to what one peer announces. Absent fields stay as they are. */
export const announcementSchema = v.object({
  remove: v.optional(keyHashesSchema),
  add: v.optional(keyHashesSchema),
  /** A hash of the jobs that want workers; null if there are none. */
  demand: v.optional(v.nullable(keyHashSchema)),
  /** A member announces the figures of its group, and a dormant tab its own. */
  stats: v.optional(groupStatsSchema),
  report: v.optional(sealedReportSchema),
  /** Between servers: the tabs whose reports this peer's query needs. */
  watch: v.optional(watchSchema),
  /** Between servers: the dormant tabs that this peer's query has chosen. */
  woken: v.optional(listOf(peerIdSchema, wokenMax)),
});
export type Announcement = v.InferOutput<typeof announcementSchema>;

const querySchema = v.variant('kind', [
  v.object({ kind: v.literal('lookup'), key: keyHashSchema }),
  /**
   * A group that absorbed `group` announces `successorKey`, so merges survive a restart of the
   * server.
   */
  v.object({ kind: v.literal('contacts'), group: groupIdSchema, successorKey: keyHashSchema }),
  v.object({ kind: v.literal('census') }),
  v.object({ kind: v.literal('totals') }),
  v.object({ kind: v.literal('listing'), ...listingRequestSchema.entries }),
  /** Wakes dormant tabs that announce one of the keys. */
  v.object({ kind: v.literal('wake'), keys: listOf(keyHashSchema, keysPerFrameMax) }),
]);
export type TrackerQuery = v.InferOutput<typeof querySchema>;

export const trackerRequestSchema = v.variant('type', [
  v.object({ type: v.literal('announce'), change: v.omit(announcementSchema, ['woken', 'watch']) }),
  v.object({ type: v.literal('subscribe'), subscribed: v.boolean() }),
  v.object({ type: v.literal('query'), id: natural, query: querySchema }),
]);
export type TrackerRequest = v.InferOutput<typeof trackerRequestSchema>;

const resultSchema = v.object({
  groups: v.optional(listOf(groupContactsSchema, sampledGroupsMax)),
  census: v.optional(censusSchema),
  totals: v.optional(rosterTotalsSchema),
  listing: v.optional(listingSchema),
  woken: v.optional(listOf(peerIdSchema, wokenMax)),
});
export type TrackerResult = v.InferOutput<typeof resultSchema>;

export const trackerFrameSchema = v.variant('type', [
  /** Until its socket closes, this client announces what all members of its group share. */
  v.object({ type: v.literal('elected') }),
  /** Another tab needs this dormant one. */
  v.object({ type: v.literal('wake') }),
  v.object({ type: v.literal('watched'), everyMs: natural }),
  /** These keys exceeded a quota and were not stored. */
  v.object({ type: v.literal('rejected'), keys: keyHashesSchema }),
  v.object({ type: v.literal('demand'), groups: listOf(groupDemandSchema, sampledGroupsMax) }),
  v.object({ type: v.literal('result'), id: natural, result: resultSchema }),
]);
export type TrackerFrame = v.InferOutput<typeof trackerFrameSchema>;

export const trackerConfirmationSchema = v.object({ type: v.literal('tracker') });
