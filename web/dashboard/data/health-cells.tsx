// Draws an object's health as a row of cells, one per slice.
import type { SliceHealth } from '../sources/object-source.ts';
import {
  cellsOf,
  sliceCellLabels,
  formatRisk,
  healthStatusOf,
  type HealthStatus,
} from './object-health-status.ts';

export interface StoredObjectHealth extends SliceHealth {
  readonly size: number;
  readonly heldHereBytes?: number;
  readonly repairing?: boolean;
  readonly lossEstimate: number;
}

const isCompleteHere = ({ size, heldHereBytes = 0 }: StoredObjectHealth): boolean =>
  heldHereBytes > 0 && heldHereBytes >= size;

export const healthStatusOfObject = (object: StoredObjectHealth): HealthStatus =>
  healthStatusOf(object, isCompleteHere(object), object.repairing ?? false);

/** Cells differ in shape as well as colour. */
export function SliceCells({ health }: { health: SliceHealth }) {
  const cells = cellsOf(health);
  return (
    <span className={cells.length > 8 ? 'cells many' : 'cells'} aria-hidden="true">
      {cells.map((cell, i) => (
        <b key={i} className={cell} />
      ))}
    </span>
  );
}

/**
 * Cells and a short label. The full description appears on hover, focus or touch, and for screen
 * readers.
 */
export function HealthCells({ object }: { object: StoredObjectHealth }) {
  const status = healthStatusOfObject(object);
  const { short, tone, level } = status;
  // A healthy object's risk is too small to be worth showing.
  const risk =
    level === 'thin' || level === 'bare'
      ? ` Risk: ${formatRisk(status, object.lossEstimate)}.`
      : '';
  const message = `${status.message}${risk}`;
  return (
    <button
      type="button"
      className="health"
      aria-label={`Health: ${message}`}
      onKeyDown={(event) => event.key === 'Escape' && event.currentTarget.blur()}
    >
      <SliceCells health={object} />
      <span className={`health-short ${tone}`}>{short}</span>
      {object.repairing === true ? <span className="health-repair">repairing</span> : null}
      <span className="tip" aria-hidden="true">
        {message}
      </span>
    </button>
  );
}

export const CellLegend = () => (
  <p className="legend cell-legend mute sm">
    {(['online', 'away', 'missing'] as const).map((cell) => (
      <span key={cell}>
        <span className="cells" aria-hidden="true">
          <b className={cell} />
        </span>{' '}
        {sliceCellLabels[cell]}
      </span>
    ))}
  </p>
);
