// What a donor reports about its time, besides the items' own. Only the timeline reads it, so
// nothing is decided or credited by it.
import * as v from 'valibot';
import { listOf, natural, peerIdSchema } from '../schemas.ts';

export const phasesMax = 16;
/** Shorter phases are left out, so that most events have none. */
export const phaseMsMin = 25;

const phaseSchema = v.strictObject({
  kind: v.picklist([
    // The run behind the event stood still.
    'startup',
    'suspended',
    // Work that has led to no result here. Only `saved` work survives, in a checkpoint.
    'wastedStartup',
    'lost',
    'saved',
    // Why the donor's other cores did not work on the job.
    'transfer',
    'paused',
    'otherJobs',
  ]),
  /** In ms from the end of the event's last item, so mostly negative. */
  start: v.pipe(v.number(), v.safeInteger()),
  ms: natural,
  /**
   * Whose earlier run of the same items it was: a tab that vanished, or with `saved`, the author of a
   * checkpoint that was resumed from.
   */
  of: v.optional(peerIdSchema),
});
export type Phase = v.InferOutput<typeof phaseSchema>;

export const phasesSchema = listOf(phaseSchema, phasesMax);

/** A long run whose donor has vanished. */
export const abandonedRunSchema = v.strictObject({
  owner: peerIdSchema,
  startedAgoMs: natural,
  ms: natural,
});
export type AbandonedRun = v.InferOutput<typeof abandonedRunSchema>;

/** The phases that fit an event. */
export const longestPhases = <T extends Pick<Phase, 'ms'>>(phases: readonly T[]): T[] =>
  phases
    .filter(({ ms }) => ms >= phaseMsMin)
    .toSorted((a, b) => b.ms - a.ms)
    .slice(0, phasesMax);
