/** A column's label, with an optional class. An `unseen` label is only for screen readers. */
export type Column = string | readonly [words: string, className: string] | { readonly unseen: string; readonly className?: string };

export const TableHead = ({ columns }: { columns: readonly Column[] }) => (
  <thead>
    <tr>{columns.map(headOf)}</tr>
  </thead>
);

function headOf(column: Column) {
  const [words, className] =
    typeof column === 'string' ? [column, undefined] : 'unseen' in column ? [column.unseen, column.className] : column;
  return (
    <th scope="col" className={className} key={words}>
      {typeof column === 'object' && 'unseen' in column ? <span className="unseen">{words}</span> : words}
    </th>
  );
}
