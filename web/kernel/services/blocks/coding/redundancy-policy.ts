// The redundancy policy: k, n and the number of copies, by how many identities store data.
import { copiesMax } from '../../../../protocol/limits.ts';

/** Each coding applies from this number of identities. */
const steps = [
  { from: 16, k: 4, n: 16 },
  { from: 12, k: 3, n: 12 },
  { from: 5, k: 2, n: 6 },
  { from: 0, k: 1, n: 3 },
] as const;

/**
 * Small objects are replicated, because for them messages cost more than bytes. Copies are not
 * dropped when donors leave, because most return.
 */
const copySteps = [
  { from: 16, copies: copiesMax },
  { from: 12, copies: 5 },
  { from: 6, copies: 4 },
  { from: 3, copies: 3 },
  { from: 2, copies: 2 },
  { from: 0, copies: 1 },
] as const;

export const kFor = (identities: number): number => steps.find(({ from }) => identities >= from)!.k;

/** How many slices of a segment are worth having, if there are enough identities. */
export const nMaxOf = (k: number): number => steps.find((step) => step.k <= k)!.n;

export const smallCopiesFor = (identities: number): number =>
  copySteps.find(({ from }) => identities >= from)!.copies;
