// Sums over a job's counts, shared by the services, the API and the dashboard.
export interface ItemCounts {
  readonly items: number;
  readonly committed: number;
  readonly failed: number;
  readonly withdrawn?: number | undefined;
  readonly computedLocally?: number | undefined;
  readonly reused?: number | undefined;
}

/** The number of items that are left for donors. */
export const undecidedCount = ({ items, committed, failed, withdrawn = 0 }: ItemCounts): number =>
  items - committed - failed - withdrawn;

/** Whether the submitter computes beside the donors. */
export const hasLocalWork = ({ withdrawn = 0, computedLocally = 0 }: ItemCounts): boolean =>
  withdrawn + computedLocally > 0;

/** The number of items with a result from donors, from the submitter or from an earlier run. */
export const doneCount = ({ committed, computedLocally = 0, reused = 0 }: ItemCounts): number =>
  committed + computedLocally + reused;

/**
 * The number of items of donors, the submitter and earlier runs. Items that were never sent count
 * only once they are done.
 */
export const totalCount = ({
  items,
  withdrawn = 0,
  computedLocally = 0,
  reused = 0,
}: ItemCounts): number => items + Math.max(0, computedLocally - withdrawn) + reused;
