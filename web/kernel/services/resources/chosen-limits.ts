// The limits that the donor has set explicitly, as they are stored. Pure.
import * as v from 'valibot';
import {
  followMax,
  limitsSchema,
  neverMax,
  type Limits,
} from '../../../protocol/contracts/resources.ts';

/** Only explicit choices are stored, because a default may grow with the machine. */
export const chosenLimitsSchema = v.partial(limitsSchema);
export type ChosenLimits = v.InferOutput<typeof chosenLimitsSchema>;

/** Spreading an undefined entry would undo a choice. */
export function withoutUndefined(chosen: ChosenLimits): Partial<Limits> {
  return Object.fromEntries(Object.entries(chosen).filter(([, value]) => value !== undefined));
}

/**
 * Merges the value stored under `limitsKey` with the choices made before the store opened
 * (`since`). The last choice of each limit wins, and the `follow` and `never` lists are joined.
 * Invalid stored values are ignored.
 */
export function mergeChosenLimits(before: unknown, since: unknown): ChosenLimits {
  const [old, recent] = [before, since].map((stored) => {
    const parsed = v.safeParse(chosenLimitsSchema, stored);
    return parsed.success ? withoutUndefined(parsed.output) : {};
  }) as [Partial<Limits>, Partial<Limits>];
  const { follow, never } = recent;
  return {
    ...old,
    ...recent,
    ...(follow && { follow: joinLists(old.follow, follow, followMax) }),
    ...(never && { never: joinLists(old.never, never, neverMax) }),
  };
}

/** The newest come last. If there are too many, the oldest are dropped. */
const joinLists = <T>(old: readonly T[] = [], recent: readonly T[], max: number): T[] =>
  [...old.filter((one) => !recent.includes(one)), ...recent].slice(-max);
