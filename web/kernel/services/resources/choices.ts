// The limits that the donor has set explicitly, as they are stored. Pure.
import * as v from 'valibot';
import { followMax, limitsSchema, neverMax, type Limits } from '../../protocol/contracts/resources.ts';

export const limitsKey = 'resources/limits';
/** Only explicit choices are stored, because a default may grow with the machine. */
export const chosenSchema = v.partial(limitsSchema);
export type Chosen = v.InferOutput<typeof chosenSchema>;

/** Spreading an undefined entry would undo a choice. */
export function defined(chosen: Chosen): Partial<Limits> {
  return Object.fromEntries(Object.entries(chosen).filter(([, value]) => value !== undefined));
}

/** Merges the value stored under `limitsKey` with the choices made before the store opened (`since`). The last choice of each limit wins, and the `follow` and `never` lists are joined. Invalid stored values are ignored. */
export function mergedChoices(before: unknown, since: unknown): Chosen {
  const [old, late] = [before, since].map((kept) => {
    const parsed = v.safeParse(chosenSchema, kept);
    return parsed.success ? defined(parsed.output) : {};
  }) as [Partial<Limits>, Partial<Limits>];
  const { follow, never } = late;
  return {
    ...old,
    ...late,
    ...(follow && { follow: joined(old.follow, follow, followMax) }),
    ...(never && { never: joined(old.never, never, neverMax) }),
  };
}

/** The newest come last. If there are too many, the oldest are dropped. */
const joined = <T>(old: readonly T[] = [], late: readonly T[], max: number): T[] =>
  [...old.filter((one) => !late.includes(one)), ...late].slice(-max);
