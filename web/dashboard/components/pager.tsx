import { count } from '../../data/text/format.ts';
import { useHistoryState } from '../shell/use-history-state.ts';

/**
 * The rows [first, end) of the current page, and its buttons, which a single page lacks. With a
 * `name`, the browser's Back returns to the same page.
 */
export function usePager(rows: number, pageRows: number, name?: string) {
  const [requested, turn] = useHistoryState(name, 0);
  // The list may have shrunk.
  const page = Math.min(requested, Math.max(0, Math.ceil(rows / pageRows) - 1));
  const [first, end] = [page * pageRows, Math.min(rows, (page + 1) * pageRows)];
  const pager =
    rows <= pageRows ? null : (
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
          {count(first + 1)} – {count(end)} of {count(rows)}
        </span>
        <button
          type="button"
          className="btn ghost small"
          disabled={end >= rows}
          onClick={() => turn(page + 1)}
        >
          Next
        </button>
      </div>
    );
  return { first, end, pager, turn };
}
