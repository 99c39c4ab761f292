// Tuning constants of the SWIM state machine. The timeouts that other code relies on are in
// limits.ts and swim.ts.
/** A member heard from within this time is not pinged: two protocol periods, less a round trip. */
export const recentlyHeardMs = 900;
/** How many members are notified of a changed offer in one tick: a group of 24 takes two ticks. */
export const offerFanOutMax = 12;
export const offerFanOutForMs = 1_000;
/**
 * A member that has missed more pings than this is pinged only once in `silentEveryRounds` periods.
 */
export const missesBeforeBackoff = 3;
export const silentEveryRounds = 4;
/**
 * The same for a member without a link that has missed any ping. It is pinged immediately when a
 * link opens.
 */
export const unlinkedEveryRounds = 8;
/** One ping in this many requests the full member list, whatever the digests say. */
export const fullSyncEveryRounds = 60;
/** The minimum time between two full syncs. It doubles while the views keep differing. */
export const fullSyncGapMs = 500;
export const fullSyncGapMsMax = 8_000;
/** A member that is gone but still has a link (a frozen tab) is pinged this often. */
export const retryGoneEveryMs = 5_000;
/**
 * How long to wait for indirect acks before suspecting: two unluckily lost pings are not a crash.
 */
export const indirectAckMs = 150;
export const incarnationMax = 2 ** 48;
