// The durations that several of the scheduler's rules share.

/** How often a donor plans without any event, and polls what it waits for. */
export const tickMs = 500;
/** How long a claim, an append or a change of offer takes to show on every member. */
export const propagationMs = 1_000;
/** How long a poll of the members waits for a reply. */
export const pollTimeoutMs = 2_000;
/** The most that a donor can delay a part by pretending to be fast and idle. */
export const headStartMsMax = 2_000;
/** The longest pause between two attempts at something that may succeed later. */
export const retryMsMax = 15_000;
/** How long anybody waits for another to act, before acting despite the cost. */
export const patienceMs = 60_000;
/** Appends and claims wait for the disks of a majority of the holders. */
export const queueTimeoutMs = 30_000;
