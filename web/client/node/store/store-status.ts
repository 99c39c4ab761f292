// What a store says about itself, and what its operator can do about it.

export type StoreStatus =
  | { readonly state: 'starting' | 'ok' }
  | { readonly state: StoreProblem; readonly reason: string };

export type StoreProblem = keyof typeof storeRemedies;

export const storeRemedies = {
  full: 'Free disk space, raise --quota, or delete jobs and files.',
  damaged: 'Stop it, move its folder aside, and put a copy of a backup in its place.',
  down: 'It restarts by itself. If it keeps failing, restore a backup.',
};

/** One identity may fill three quarters of a store, so refusals can begin there. */
export const warningThreshold = 0.7;

export const diskFull = { state: 'full', reason: 'its disk has no space left' } as const;

/** Thrown by a store that cannot go on. */
export class StoreError extends Error {
  constructor(
    readonly state: StoreProblem,
    reason: string,
  ) {
    super(reason);
  }
}
