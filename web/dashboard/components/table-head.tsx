/** A column's label, with an optional class. An `unseen` label is only for screen readers. */
export type ColumnHeader =
  | string
  | readonly [words: string, className: string]
  | { readonly unseen: string; readonly className?: string };

/** Makes the columns with these `labels` sortable. */
export interface HeadSorting {
  readonly labels: readonly string[];
  readonly by: { readonly label: string; readonly descending: boolean } | null;
  onSort(label: string): void;
}

export const TableHead = ({
  columns,
  sorting,
}: {
  columns: readonly ColumnHeader[];
  sorting?: HeadSorting;
}) => (
  <thead>
    <tr>{columns.map((column) => headOf(column, sorting))}</tr>
  </thead>
);

function headOf(column: ColumnHeader, sorting: HeadSorting | undefined) {
  const [label, className] =
    typeof column === 'string'
      ? [column, undefined]
      : 'unseen' in column
        ? [column.unseen, column.className]
        : column;
  const by = sorting?.by?.label === label ? sorting.by : undefined;
  return (
    <th
      scope="col"
      className={className}
      key={label}
      aria-sort={by && (by.descending ? 'descending' : 'ascending')}
    >
      {typeof column === 'object' && 'unseen' in column ? (
        <span className="unseen">{label}</span>
      ) : sorting?.labels.includes(label) ? (
        <button type="button" className="sort" onClick={() => sorting.onSort(label)}>
          {label}
          <span aria-hidden="true">{by && (by.descending ? ' ↓' : ' ↑')}</span>
        </button>
      ) : (
        label
      )}
    </th>
  );
}
