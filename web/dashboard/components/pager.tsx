import { count } from '../../data/text/format.ts';

/** Paging buttons; renders nothing for a single page. `page` is zero-based. */
export function Pager({
  rows,
  pageRows,
  page,
  turn,
}: {
  rows: number;
  pageRows: number;
  page: number;
  turn: (page: number) => void;
}) {
  if (rows <= pageRows) return null;
  return (
    <div className="pager sm">
      <button
        type="button"
        className="btn ghost small"
        disabled={page === 0}
        onClick={() => turn(page - 1)}
      >
        Back
      </button>
      <span className="mute nowrap">
        {count(page * pageRows + 1)} – {count(Math.min(rows, (page + 1) * pageRows))} of{' '}
        {count(rows)}
      </span>
      <button
        type="button"
        className="btn ghost small"
        disabled={(page + 1) * pageRows >= rows}
        onClick={() => turn(page + 1)}
      >
        Next
      </button>
    </div>
  );
}

/** Clamps a page number, because the list may have shrunk. */
export const clampPage = (rows: number, pageRows: number, requested: number) =>
  Math.min(requested, Math.max(0, Math.ceil(rows / pageRows) - 1));
