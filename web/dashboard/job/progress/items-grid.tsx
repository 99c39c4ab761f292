import {
  memo,
  useEffect,
  useMemo,
  useRef,
  useState,
  type KeyboardEvent,
  type PointerEvent,
} from 'react';
import { useLabelOf } from '../../shell/use-label-of.ts';
import type { Span } from '../../../client/api/types.ts';
import { gridCellsOf, tallyCells, type GridCell, type CellState } from './grid-cells.ts';
import { count, formatItemRange as itemsText, plural } from '../../../data/text/format.ts';

const stateLabels: Record<CellState, string> = {
  waiting: 'waiting',
  claimed: 'handed out',
  partly: 'partly done',
  committed: 'done',
  withdrawn: 'withdrawn by the submitter',
  failed: 'failed',
};

/** CSS pixels. */
const gap = 2;
const heightMax = 264;
const cellMin = 6;
const cellMax = 28;

interface Layout {
  readonly columns: number;
  readonly cell: number;
  readonly cells: number;
  readonly height: number;
}

/** Picks the largest cell size that fits. At the minimum size, a cell covers several items. */
export function layoutOf(items: number, width: number): Layout {
  const fit = (cell: number) => {
    const columns = Math.max(1, Math.floor((width + gap) / (cell + gap)));
    return { columns, rows: Math.floor((heightMax + gap) / (cell + gap)) };
  };
  let cell = cellMax;
  while (cell > cellMin && fit(cell).columns * fit(cell).rows < items) cell -= 1;
  const { columns, rows } = fit(cell);
  const cells = Math.max(0, Math.min(items, columns * rows));
  const used = Math.max(1, Math.ceil(cells / columns));
  return { columns, cell, cells, height: used * (cell + gap) - gap };
}

/**
 * A grid of all items in order, one per cell or, in large jobs, a range per cell. The pointer or
 * arrow keys select a cell; a click or Enter zooms into a cell of several items.
 */
export const ItemsGrid = memo(function ItemsGrid({
  items,
  spans,
}: {
  items: number;
  spans: readonly Span[];
}) {
  const labelOf = useLabelOf();
  const host = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLCanvasElement>(null);
  const [width, setWidth] = useState(0);
  const [zoom, setZoom] = useState<readonly [number, number] | null>(null);
  const [at, setAt] = useState<number | null>(null);
  const [first, end] = zoom ?? [0, items];
  const layout = layoutOf(end - first, width);
  const cells = useMemo(
    () => gridCellsOf(end - first, shifted(spans, first, end), layout.cells),
    [first, end, spans, layout.cells],
  );
  useEffect(() => {
    const element = host.current!;
    const sized = new ResizeObserver(() => setWidth(element.clientWidth));
    sized.observe(element);
    return () => sized.disconnect();
  }, []);
  useEffect(() => {
    const element = canvas.current;
    if (element === null || width === 0) return undefined;
    const draw = () => paint(element, cells, layout, width, at);
    draw();
    const dark = matchMedia('(prefers-color-scheme: dark)');
    dark.addEventListener('change', draw);
    return () => dark.removeEventListener('change', draw);
  });
  const tally = tallyCells(cells);
  const stateCounts = (Object.keys(stateLabels) as CellState[])
    .filter((state) => tally[state] > 0)
    .map((state) => `${count(tally[state])} ${stateLabels[state]}`);
  const shown = at === null ? undefined : cells[at];
  const cellIndexAt = (event: PointerEvent) => {
    const box = canvas.current!.getBoundingClientRect();
    const step = layout.cell + gap;
    const cellIndex =
      Math.floor((event.clientY - box.top) / step) * layout.columns +
      Math.floor((event.clientX - box.left) / step);
    return cellIndex >= 0 && cellIndex < cells.length ? cellIndex : null;
  };
  const open = (cellIndex: number | null) => {
    const cell = cellIndex === null ? undefined : cells[cellIndex];
    if (cell === undefined || cell.range[1] - cell.range[0] < 2) return;
    setZoom([first + cell.range[0], first + cell.range[1]]);
    setAt(0);
  };
  const keyDown = (event: KeyboardEvent) => {
    const step = {
      ArrowRight: 1,
      ArrowLeft: -1,
      ArrowDown: layout.columns,
      ArrowUp: -layout.columns,
    }[event.key];
    if (step !== undefined)
      setAt((before) => Math.min(cells.length - 1, Math.max(0, (before ?? -step) + step)));
    else if (event.key === 'Home') setAt(0);
    else if (event.key === 'End') setAt(cells.length - 1);
    else if (event.key === 'Enter' || event.key === ' ') open(at);
    else if (event.key === 'Escape' && zoom !== null) setZoom(null);
    else return;
    event.preventDefault();
  };
  return (
    <div className="parts">
      <div ref={host} className="parts-host">
        <canvas
          ref={canvas}
          className="parts-canvas"
          role="img"
          tabIndex={0}
          aria-label={`${plural(cells.length, 'cell')}: ${stateCounts.join(', ')}. Arrow keys select a cell.`}
          onPointerMove={(event) => setAt(cellIndexAt(event))}
          onPointerLeave={() => setAt(null)}
          onClick={(event) => open(cellIndexAt(event as unknown as PointerEvent))}
          onKeyDown={keyDown}
        />
      </div>
      <div className="between sm parts-line">
        <span className="mute" aria-live="polite">
          {shown === undefined
            ? cells.length < end - first
              ? `Each cell covers up to ${plural(Math.ceil((end - first) / cells.length), 'item')}.`
              : ''
            : describeCell(shown, first, labelOf)}
        </span>
        {zoom === null ? null : (
          <button type="button" className="link" onClick={() => setZoom(null)}>
            Show all items
          </button>
        )}
      </div>
    </div>
  );
});

const describeCell = (
  { range, state, by }: GridCell,
  first: number,
  labelOf: (identity: string) => string,
) =>
  `${itemsText([first + range[0], first + range[1]])} · ${stateLabels[state]}${by === '' ? '' : ` · ${labelOf(by)}`}`;

/** The spans within [first, end), relative to `first`. */
function shifted(spans: readonly Span[], first: number, end: number): readonly Span[] {
  if (first === 0) return spans;
  return spans.flatMap(({ range, state, by }) =>
    range[1] <= first || range[0] >= end
      ? []
      : [
          {
            range: [Math.max(0, range[0] - first), Math.min(end, range[1]) - first] as const,
            state,
            by,
          },
        ],
  );
}

function paint(
  canvas: HTMLCanvasElement,
  cells: readonly GridCell[],
  { columns, cell, height }: Layout,
  width: number,
  at: number | null,
): void {
  const ratio = globalThis.devicePixelRatio || 1;
  const [wide, high] = [Math.round(width * ratio), Math.round(height * ratio)];
  if (canvas.width !== wide) canvas.width = wide;
  if (canvas.height !== high) canvas.height = high;
  canvas.style.height = `${height}px`;
  const context = canvas.getContext('2d');
  if (context === null) return;
  const style = getComputedStyle(canvas);
  const colour = (name: string) => style.getPropertyValue(name).trim();
  const [line, tide, half, dusk, coral, panel, ink] = [
    '--line',
    '--tide',
    '--tide-half',
    '--dusk',
    '--coral',
    '--panel',
    '--ink',
  ].map(colour) as [string, string, string, string, string, string, string];
  const fill: Record<CellState, string> = {
    waiting: line,
    claimed: dusk,
    partly: half,
    committed: tide,
    withdrawn: colour('--violet'),
    failed: coral,
  };
  context.setTransform(ratio, 0, 0, ratio, 0, 0);
  context.clearRect(0, 0, width, height);
  const round = cell >= 10 ? 3 : cell >= 7 ? 1.5 : 0;
  cells.forEach(({ state }, i) => {
    const x = (i % columns) * (cell + gap);
    const y = Math.floor(i / columns) * (cell + gap);
    context.fillStyle = fill[state];
    if (round > 0) {
      context.beginPath();
      context.roundRect(x, y, cell, cell, round);
      context.fill();
    } else context.fillRect(x, y, cell, cell);
    // States also differ without colour: a running cell has a bright centre, a withdrawn one a
    // dash, a failed one a slash.
    if (state === 'claimed') {
      context.fillStyle = panel;
      const core = Math.max(2, cell / 4);
      context.fillRect(x + (cell - core) / 2, y + (cell - core) / 2, core, core);
    } else if (state === 'withdrawn') {
      context.fillStyle = panel;
      context.fillRect(x + cell / 4, y + cell / 2 - 0.5, cell / 2, 1);
    } else if (state === 'failed') {
      context.strokeStyle = panel;
      context.lineWidth = Math.max(1, cell / 7);
      context.beginPath();
      context.moveTo(x, y + cell);
      context.lineTo(x + cell, y);
      context.stroke();
    }
    if (i === at) {
      context.strokeStyle = ink;
      context.lineWidth = 1.5;
      context.strokeRect(x - 0.25, y - 0.25, cell + 0.5, cell + 0.5);
    }
  });
}
