/**
 * Formats rows as aligned columns. The first `textColumns` are left-aligned; the others hold
 * numbers and are right-aligned.
 */
export function formatColumns(rows: readonly (readonly string[])[], textColumns = 1): string {
  const widths = rows[0]!.map((_, i) => Math.max(...rows.map((row) => row[i]!.length)));
  const lines = rows.map((row) =>
    row
      .map((cell, i) => (i < textColumns ? cell.padEnd(widths[i]!) : cell.padStart(widths[i]!)))
      .join('  '),
  );
  // Names are untrusted, and a terminal executes escape sequences.
  return lines.map((line) => line.replaceAll(/\p{Cc}/gu, '?')).join('\n');
}
