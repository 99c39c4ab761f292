// Immutable updates of id lists, such as the follow and block lists.

export const withoutId = <T extends string>(list: readonly T[], id: T): T[] =>
  list.filter((each) => each !== id);

/** Appends `id`, dropping the oldest entries beyond `max`. */
export const withId = <T extends string>(list: readonly T[], id: T, max: number): T[] =>
  [...withoutId(list, id), id].slice(-max);
