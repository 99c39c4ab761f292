/** A column's label, with an optional class. An `unseen` label is only for screen readers. */
export type ColumnHeader =
  | string
  | readonly [words: string, className: string]
  | { readonly unseen: string; readonly className?: string };

export const TableHead = ({ columns }: { columns: readonly ColumnHeader[] }) => (
  <thead>
    <tr>{columns.map(headOf)}</tr>
  </thead>
);

function headOf(column: ColumnHeader) {
  const [label, className] =
    typeof column === 'string'
      ? [column, undefined]
      : 'unseen' in column
        ? [column.unseen, column.className]
        : column;
  return (
    <th scope="col" className={className} key={label}>
      {typeof column === 'object' && 'unseen' in column ? (
        <span className="unseen">{label}</span>
      ) : (
        label
      )}
    </th>
  );
}
