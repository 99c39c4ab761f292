import { skippedRows } from '../../../data/text/table/skipped-rows.ts';
import type { ColumnType, TableOptions } from '../../../data/text/table/options.ts';
import type { TableSummary } from '../../../data/text/table/summary.ts';
import { count } from '../../../data/text/format.ts';

const columnsMax = 40;

/**
 * The first and last rows as the code will receive them. Rows can be excluded, and each column's
 * type changed.
 */
export function TablePreview({
  table,
  options,
  onOptions,
}: {
  table: TableSummary;
  /** The latest choices. A large table takes a moment to reflect them. */
  options: TableOptions;
  onOptions: (option: TableOptions) => void;
}) {
  const { types } = options;
  const skip = skippedRows(options.skip ?? table.taken.skip);
  const columns = table.columns.slice(0, columnsMax);
  const skipped = new Set(skip);
  return (
    <div className="table-preview" tabIndex={0} role="region" aria-label="Table preview">
      <table>
        <thead>
          <tr>
            <th scope="col">
              <span className="unseen">Row, ticked if included</span>
            </th>
            {columns.map(({ name, type }) => (
              <th scope="col" key={name} className={type === 'number' ? 'num' : undefined}>
                <span title={name}>{name}</span>
                <select
                  aria-label={`Type of ${name}`}
                  value={type}
                  onChange={({ target }) =>
                    onOptions({ types: { ...types, [name]: target.value as ColumnType } })
                  }
                >
                  <option value="number">numbers</option>
                  <option value="text">text</option>
                  <option value="boolean">boolean</option>
                </select>
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {table.preview.map(({ row, values, cells, afterGap }) => (
            <tr
              key={row}
              className={
                `${values === null ? 'left-out' : ''} ${afterGap ? 'after-gap' : ''}`.trim() ||
                undefined
              }
            >
              <th scope="row">
                <label>
                  <input
                    type="checkbox"
                    checked={!skipped.has(row)}
                    onChange={() =>
                      onOptions({
                        skip: skipped.has(row)
                          ? skip.filter((each) => each !== row)
                          : [...skip, row].toSorted((a, b) => a - b),
                      })
                    }
                  />{' '}
                  <span className="unseen">Row </span>
                  {count(row)}
                </label>
              </th>
              {columns.map(({ name, at, type }, i) => (
                <td key={name} className={type === 'number' ? 'num' : undefined}>
                  {values === null ? (
                    (cells[at] ?? '')
                  ) : values[i] === null ? (
                    <span className="mute">–</span>
                  ) : (
                    String(values[i]).slice(0, 60)
                  )}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
      {table.columns.length > columnsMax ? (
        <p className="mute sm">and {count(table.columns.length - columnsMax)} more columns</p>
      ) : null}
    </div>
  );
}
