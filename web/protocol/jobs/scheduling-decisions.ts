// What a scheduler has decided about a job's items, and why. The section "Scheduling" of
// docs/internals/architecture.md has the overview.
import * as v from 'valibot';
import { amount, peerIdSchema, positive, rangeSchema } from '../schemas.ts';

const messages = {
  // A steward
  unqueued: 'queued {items}',
  failed: 'queued {items} again after a failure',
  lost: 'queued {items} again: the tabs that held the queue entry are gone',
  unclaimed: 'queued {items} again: idle donors did not claim the part',
  overdue: 'queued {items} again: {donor} is far past the deadline',
  late: 'queued a copy of {items} for a spare worker: {donor} is past the deadline',
  paused: 'queued a copy of {items} for a spare worker: {donor} has paused',
  slow: 'queued a copy of {items}: an idle worker is faster than {donor}',
  behind: 'queued a copy of {items}: {donor} has fallen far behind the other donors',
  // A coordinator
  stolen: 'moved {items} to an idle group before any donor had begun',
  stalled: 'gave a copy of {items} to an idle group: the first group has stalled',
  outpaced: 'gave a copy of {items} to another group, which has a faster idle worker',
  // A donor, before a run
  'free-worker': 'claimed {items} for a free worker',
  ahead: 'claimed {items} ahead, to start when a worker is free',
  'at-share': "claims nothing more: the submitter's long runs hold their share of the cores",
  unallocated: 'claims nothing ahead: other members have enough workers',
  duplicate: 'left {items} to others: it has that work already',
  'awaiting-votes': 'left {items} to others: the result needs another donor',
  'too-long': 'left {items} to others: this machine is rarely idle for long enough',
  'retry-elsewhere': 'left {items} to a donor that is more likely to succeed',
  'too-fast': 'left {items} to others, until they confirm its speed',
  surplus: 'returned {items} unstarted: it has too few workers',
  memory: 'returned {items} unstarted: it has too little memory',
  unleased: 'returned {items} unstarted: it has lost the claim',
  'load-timeout': 'returned {items} unstarted: the code loads too slowly here',
  shed: 'returned {items} unstarted: others have idle workers',
  // A donor, during a run
  split: 'queued {items} for others, and continues with the earlier ones',
  moved: 'moved {items} to another donor',
  overtaken: 'stopped {items}: another donor runs the same item, and is further',
  preempted: 'stopped {items}: another submitter has waited for a minute',
  disallowed: "stopped {items}: the donor's settings exclude the job",
  obsolete: 'stopped {items}: another donor was first, or the job has stopped',
} as const;

export type DecisionReason = keyof typeof messages;
const decisionReasons = Object.keys(messages) as [DecisionReason, ...DecisionReason[]];

export const decisionSchema = v.strictObject({
  reason: v.picklist(decisionReasons),
  /** Contains the items concerned, and possibly others between them. */
  range: v.optional(rangeSchema),
  /** Whose run the decision is about, if not the deciding member's. */
  donor: v.optional(peerIdSchema),
});
export type SchedulingDecision = v.InferOutput<typeof decisionSchema>;

/** How many decisions about one job a member remembers. */
export const decisionsPerJobMax = 24;
export const loggedDecisionSchema = v.strictObject({
  ...decisionSchema.entries,
  agoMs: amount,
  /** How many like decisions the entry stands for. */
  times: positive,
});
export type LoggedDecision = v.InferOutput<typeof loggedDecisionSchema>;

/** Continues a sentence that begins with the deciding member's name. */
export function describeDecision(
  { reason, range: [first, end] = [0, 0] }: SchedulingDecision,
  donorName = 'a donor',
): string {
  const items = end - first > 1 ? `items ${first} to ${end - 1}` : `item ${first}`;
  return messages[reason].replace('{items}', items).replace('{donor}', () => donorName);
}
