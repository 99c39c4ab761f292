// Decides which of a submitter's jobs are smaller, and so run first.

/**
 * The size of a job with this many undecided items, in powers of four, so that similar jobs still
 * run by age. It ignores the time of an item, which is unknown until the job has had a turn.
 */
export const sizeClassOf = (items: number): number => Math.floor(Math.log2(Math.max(1, items)) / 2);
