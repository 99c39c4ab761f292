// Maps any number of items onto a bounded number of grid cells, each a range of consecutive items.
import type { Span } from '../../../client/api/types.ts';

export const cellsMax = 432;

export type CellState = 'waiting' | 'claimed' | 'partly' | 'committed' | 'withdrawn' | 'failed';

export interface GridCell {
  /** [first, end) of the job's items. */
  readonly range: readonly [number, number];
  readonly state: CellState;
  /** The identity with the most items in this cell, or ''. */
  readonly by: string;
}

interface Tally {
  committed: number;
  withdrawn: number;
  failed: number;
  claimed: number;
  by: string;
  most: number;
}

/**
 * `spans` must be sorted and disjoint; uncovered items are waiting. A cell's state is, by
 * precedence, failed, running, then done.
 */
export function gridCellsOf(items: number, spans: readonly Span[], max = cellsMax): GridCell[] {
  const cells = Math.max(0, Math.min(items, max));
  const startOf = (cell: number) => Math.floor((cell * items) / cells);
  const tallies = Array.from({ length: cells }, (): Tally => ({
    committed: 0,
    withdrawn: 0,
    failed: 0,
    claimed: 0,
    by: '',
    most: 0,
  }));
  for (const { range, state, by } of spans) {
    const first = Math.max(0, range[0]);
    const end = Math.min(items, range[1]);
    if (end <= first || state === 'waiting') continue;
    for (
      let cell = Math.min(cells - 1, Math.floor((first * cells) / items));
      cell < cells && startOf(cell) < end;
      cell++
    ) {
      const overlap = Math.min(end, startOf(cell + 1)) - Math.max(first, startOf(cell));
      if (overlap <= 0) continue;
      const tally = tallies[cell]!;
      tally[state] += overlap;
      if (by === '' || overlap <= tally.most) continue;
      tally.most = overlap;
      tally.by = by;
    }
  }
  return tallies.map((tally, cell) => {
    const range = [startOf(cell), startOf(cell + 1)] as const;
    return { range, state: stateOf(tally, range[1] - range[0]), by: tally.by };
  });
}

function stateOf({ committed, withdrawn, failed, claimed }: Tally, size: number): CellState {
  if (failed > 0) return 'failed';
  if (committed + withdrawn >= size) return withdrawn > committed ? 'withdrawn' : 'committed';
  if (claimed > 0) return 'claimed';
  return committed + withdrawn > 0 ? 'partly' : 'waiting';
}

/** Counts the cells in each state, for the grid's accessible label. */
export function tallyCells(cells: readonly GridCell[]): Record<CellState, number> {
  const tally: Record<CellState, number> = {
    waiting: 0,
    claimed: 0,
    partly: 0,
    committed: 0,
    withdrawn: 0,
    failed: 0,
  };
  for (const cell of cells) tally[cell.state]++;
  return tally;
}
