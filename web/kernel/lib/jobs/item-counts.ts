// Sums over a job's counts, shared by the services, the API and the dashboard.
export interface ItemCounts {
  readonly items: number;
  readonly committed: number;
  readonly failed: number;
  readonly withdrawn?: number | undefined;
  readonly computedLocally?: number | undefined;
}

/** The items that are left for donors. */
export const undecidedCount = ({ items, committed, failed, withdrawn = 0 }: ItemCounts): number =>
  items - committed - failed - withdrawn;
