// The ledger's schemas for who computed what.
import * as v from 'valibot';
import {
  amount,
  eventIdSchema,
  groupIdSchema,
  identityIdSchema,
  jobIdSchema,
  natural,
  objectIdSchema,
  peerIdSchema,
  rangeSchema,
  recordIdSchema,
  teamMarkSchema,
} from '../schemas.ts';
import { phasesSchema } from '../jobs/phases.ts';

export const contributorSchema = v.strictObject({
  identity: identityIdSchema,
  /** Decided items that got their outcome from this identity. Duplicate results are not counted. */
  items: natural,
  parts: natural,
  tookMs: amount,
});

/** One identity's contribution to one job in the name of a team, according to its signed events. */
export const teamContributionSchema = v.strictObject({
  job: jobIdSchema,
  identity: identityIdSchema,
  team: teamMarkSchema,
  /** Decided items that got their outcome from it, and the parts it ran. */
  items: natural,
  parts: natural,
});
export type TeamContribution = v.InferOutput<typeof teamContributionSchema>;
export const teamContributionsMax = 20_000;

/** The items that one donor has run for one job, duplicates included. */
export const donorWorkSchema = v.strictObject({
  job: jobIdSchema,
  identity: identityIdSchema,
  succeeded: natural,
  failed: natural,
  /** By the donor's clock. */
  lastAt: amount,
});
export type DonorWork = v.InferOutput<typeof donorWorkSchema>;

/** A computed event, whether or not it has decided anything. */
export const computedPartSchema = v.strictObject({
  event: eventIdSchema,
  by: identityIdSchema,
  actor: v.optional(peerIdSchema),
  at: amount,
  range: rangeSchema,
  round: natural,
  /** The queue entry of its part, which may have been committed in several events. */
  record: v.optional(recordIdSchema),
  /** Not all of it was computed: items failed, or its author has only checked intervals. */
  partial: v.boolean(),
  result: objectIdSchema,
  tookMs: amount,
  team: v.optional(teamMarkSchema),
  phases: v.optional(phasesSchema),
});
export type ComputedPart = v.InferOutput<typeof computedPartSchema>;
export const partsPerReplyMax = 512;

/** An event that explains why donors did not compute, dated by its author's clock. */
export const milestoneSchema = v.variant('kind', [
  v.strictObject({ kind: v.literal('appended'), at: amount, first: natural }),
  v.strictObject({ kind: v.literal('retried'), at: amount, round: natural }),
  v.strictObject({ kind: v.picklist(['paused', 'resumed']), at: amount }),
  v.strictObject({
    kind: v.literal('interrupted'),
    at: amount,
    actor: peerIdSchema,
    ranMs: amount,
  }),
]);
export type Milestone = v.InferOutput<typeof milestoneSchema>;

/** A delivery, and the items that have their outcome from it. */
export const countedDeliverySchema = v.strictObject({
  event: eventIdSchema,
  group: groupIdSchema,
  ranges: v.array(rangeSchema),
});
export type CountedDelivery = v.InferOutput<typeof countedDeliverySchema>;
